package metadata

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A base (join snapshot) from release 2b75ff3 has no board, and one from before historyRelease has no history setting.
// A device that may have received such a base requests the board from members that support it, as a reveal request
// for an index that no log reaches (spec/contents.md#the-board).

// lacksBoardValue is the storage key that is set if the base had no board.
var lacksBoardValue = storekey.NewChat("lacks-board", storekey.InBackup, storekey.KeptOnRejoin)

// AskIndex is the From and To of a request for the board and of its response.
const AskIndex = math.MaxUint64

// request is the state of the board request to one member.
type request int

const (
	notRequested request = iota
	requested
	responded
)

// setLacksBoard persists whether this device must request the chat's board (description, pictures and who may
// post), because it received none on joining.
func (md *Metadata) setLacksBoard(lacks bool) {
	var value []byte
	// The flag stays set after a response, because the responder may be missing some fields too.
	md.lacksBoard = lacks
	if lacks {
		value = []byte{1}
	}
	md.out.Put(lacksBoardValue, value)
}

// Request asks members for the chat's description, pictures and posting rule, if this device did not receive them
// on joining. Each member is asked once per connection, until it responds.
func (md *Metadata) Request() {
	if !md.lacksBoard || md.facts.IsKeeper() || !md.peers.HasMemberBefore(historyRelease) {
		return
	}
	for _, d := range md.peers.ConnectedMembers() {
		if v, known := md.peers.VersionOf(d); known && v.Release >= session.BoardRelease && md.boardRequests[d] == notRequested {
			md.boardRequests[d] = requested
			md.peers.Send(d, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: AskIndex, To: AskIndex}}})
		}
	}
}

// Connected forgets any unanswered metadata request to member d, which has just reconnected, so that the request
// is sent again.
func (md *Metadata) Connected(d demes.DeviceID) {
	if md.boardRequests[d] == requested {
		delete(md.boardRequests, d)
	}
}

// Reveal sends the chat's description, pictures and posting rule to a member that requested them. It sends nothing
// if none is set or the member has left.
func (md *Metadata) Reveal(to demes.DeviceID) {
	if md.roster.IsOut(to) || len(md.board) == 0 {
		return
	}
	answer := &wire.Revealed{From: AskIndex, To: AskIndex}
	for _, proof := range md.Proofs() {
		answer.Contents = append(answer.Contents, &wire.Content{Plain: wire.Marshal(proof)})
	}
	md.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: answer}})
}

// HandleRevealed fills in missing chat metadata, such as the description, from a member's response. It verifies
// each change's signature and its author's rights. Changes committed after this device joined are ignored, because
// they are in the local log.
func (md *Metadata) HandleRevealed(from demes.DeviceID, m *wire.Revealed) {
	if !md.lacksBoard || md.boardRequests[from] == notRequested {
		return
	}
	md.boardRequests[from] = responded
	for _, one := range m.GetContents() {
		proof := &wire.Retitled{}
		if wire.Unmarshal(one.GetPlain(), proof) != nil || proof.GetIndex() >= md.facts.Log().First() {
			continue
		}
		p, err := openPosting(md.facts.ChatID(), proof)
		_, has := md.board[p.part]
		isMissingPart := err == nil && !has && p.part != ""
		if !isMissingPart || !md.roster.MayAmend(p.event.Device, demes.DeviceID{}, wire.BoardAmend(p.change), proof.GetIndex()) {
			continue
		}
		md.post(p)
		if p.part == partAdminsPost {
			md.recordAdminsPost(proof.GetIndex(), p.change.GetAdminsPost())
		}
	}
	md.PrunePortraits()
	md.out.Notify(session.Notice{Kind: session.NoticeMembers})
}
