package move

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// unsentCauses are those with which a message or file is only on this device.
var unsentCauses = []demes.StatusCause{demes.StatusUnsent, demes.StatusPosting, demes.StatusFilesLater, demes.StatusFilesTomorrow}

// maxNamed is how many people a waiting chat names.
const maxNamed = 3

// View returns how far the move from this device is, or nil unless the user has confirmed a device for one.
func (m *Mover) View(ctx context.Context) (*demes.MoveView, error) {
	now, progress := m.snapshot()
	if now.To.IsZero() {
		return nil, nil
	}
	v := &demes.MoveView{Device: now.To.String(), HasWords: now.HasWords, Finishing: now.IsFinishing, Linked: m.cfg.Node.IsUp(now.To)}
	if m.cfg.Node.IsRevoked(m.cfg.Me.Device) {
		v.Done = now.IsFinishing
		return v, nil
	}
	chats, err := m.cfg.Chats.List(ctx)
	for _, chat := range chats {
		if wait := m.waitOf(chat, progress[chat.Key]); wait.For != "" {
			v.Waits = append(v.Waits, wait)
		}
		if chat.isClosed() && chat.HasExpiring {
			v.Disappearing = append(v.Disappearing, chat.Title)
		}
		if m.cfg.Chats.HasOwnLinks(ctx, chat.Key) {
			v.OpenLinks = append(v.OpenLinks, chat.Title)
		}
	}
	return v, err
}

// waitOf returns what would be lost of a chat with this device. Its cause is empty if nothing would.
func (m *Mover) waitOf(chat Chat, progress *wire.MoveAnswer_Chat) demes.MoveWait {
	wait := demes.MoveWait{Chat: chat.ID, Title: chat.Title, Files: int(progress.GetMissingFiles())}
	now, _ := m.snapshot()
	others, heir := m.otherPeople(chat), chat.Summary.Find(now.To)
	isShared := !chat.isClosed() && len(others) > 0
	var awaited []string
	switch {
	case progress.GetLacksSpace():
		wait.For = demes.MoveWaitsForSpace
	case isShared && heir != nil && heir.IsBrowser && !chat.Summary.HasMailbox:
		wait.For = demes.MoveWaitsForMailbox
	case isShared && heir == nil && chat.Summary.IsProvisional: // nobody can admit it
		awaited = m.absentVoters(chat)
		wait.For = demes.MoveWaitsForHistory
	case wait.Files > 0:
		wait.For = demes.MoveWaitsForFiles
	case !progress.GetIsWhole() || wire.HashOf(progress.GetManifest()) != chat.manifestVersion():
		wait.For = demes.MoveWaitsForHistory
	case chat.isClosed():
	case slices.Contains(unsentCauses, chat.StatusCause()):
		wait.For = demes.MoveWaitsForUnsent
	case !isShared: // the new device continues it unasked, even a browser that may not take its vote
	case m.needsOwnVote(chat):
		awaited = m.absentVoters(chat)
		wait.For = demes.MoveWaitsForVote
	case !m.isWitnessed(chat, progress):
		awaited = others
	}
	if len(awaited) > 0 {
		wait.For, wait.People = demes.MoveWaitsForMembers, new(awaited[:min(len(awaited), maxNamed)])
	}
	return wait
}

// isWitnessed reports whether somebody else has had a chat's log since the new device is in it and has the vote. Call
// it only then. Without that, the members would know only a revoked device.
func (m *Mover) isWitnessed(chat Chat, progress *wire.MoveAnswer_Chat) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if max(chat.WitnessedIndex, progress.GetWitnessedIndex()) >= chat.Head.Index { // the host knows best
		m.witnessed[chat.Key] = true
	}
	return m.witnessed[chat.Key]
}

// otherPeople returns the names of those who stay in a chat, without the user.
func (m *Mover) otherPeople(chat Chat) (names []string) {
	isListed := map[demes.AccountID]bool{m.cfg.Me.Account: true}
	for _, one := range chat.Summary.Members {
		isPerson := !one.IsKeeper && !one.IsLeaving && !one.HasLeft && !one.IsRevoked
		if isPerson && !isListed[one.Account] {
			isListed[one.Account] = true
			names = append(names, one.Name)
		}
	}
	return names
}
