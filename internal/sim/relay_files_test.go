package sim

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// The relay's part in mailing files: each courier runs a parts.Planner on its device's drive.

// fileMail is the planner of one run of a device.
type fileMail struct {
	*parts.Planner
	members []demes.DeviceID // as the planner last saw them
	wasRead bool
	timer   timing.Mono // the deadline that is scheduled
}

// noBudget lets a device post any number of bytes in a day.
type noBudget struct{}

func (noBudget) Left(bool) int64        { return math.MaxInt64 }
func (noBudget) Spend(int64, bool) bool { return true }

// sendFile has a running member send a message with a new file of random bytes, and returns the file's id.
func (r *relay) sendFile(n *Node, size int64) demes.Hash {
	if r.drives == nil {
		r.drives = map[*Node]*drive{}
	}
	var key chunks.Key
	for i := range key {
		key[i] = byte(r.rand.Uint32())
	}
	plain := make([]byte, size)
	_, _ = rand.NewChaCha8(key).Read(plain) // never fails
	id := r.driveOf(n).add(key, plain)
	n.input(func() {
		file := &wire.File{Id: id[:], Key: key[:], Size: uint64(size), Name: "noise.bin", Type: "application/octet-stream"}
		message, err := n.chat.At(n.clock()).Outbox().SendFiles([]*wire.File{file}, "", "a file", nil, "")
		if err != nil {
			r.check.fail("%s cannot send a file: %v", n.Name, err)
			return
		}
		n.Sent = append(n.Sent, message)
		r.check.recordSent(n, message, "a file")
		r.trace(n, "says", "a file")
	})
	return id
}

func (r *relay) driveOf(n *Node) *drive {
	if r.drives[n] == nil {
		r.drives[n] = newDrive(n)
	}
	return r.drives[n]
}

// plannerOf returns the planner of a run, set to the current time, or nil in a world without files.
func (r *relay) plannerOf(n *Node, rd *reader) *fileMail {
	if r.drives == nil {
		return nil
	}
	if rd.files == nil {
		d := r.driveOf(n)
		rd.files = &fileMail{Planner: parts.New(parts.Config{
			Chat: r.Chat, Key: n.key, Drive: d, Budget: noBudget{}, LookUp: rd.chat.Mailbox().LookUpFiles, Rand: r.rand.Uint64,
			MaxFile: demes.MaxMailedInParts, DailyBytes: math.MaxInt64,
		}, d.records)}
	}
	rd.files.At(n.clock())
	return rd.files
}

// step hands letters to the chat, and then the file letters among them to the planner.
func (r *relay) step(n *Node, rd *reader, m *mailbox.Mailbox, letters [][]byte) {
	f := r.plannerOf(n, rd)
	if f == nil {
		m.Step(letters)
		return
	}
	others, files := parts.Split(r.Chat, letters)
	m.Step(others)
	for _, raw := range letters {
		r.foundOwn(n, rd, raw)
	}
	for _, l := range files {
		f.Step(l)
	}
	r.driveOf(n).records = f.Stored()
}

// foundOwn tells the planner that the relay has a letter, if that is its device's.
func (r *relay) foundOwn(n *Node, rd *reader, raw []byte) {
	if f := r.plannerOf(n, rd); f != nil {
		f.FoundOwn(timing.Wall(wire.NumberOfOwn(raw, r.Chat, n.ID)))
	}
}

// reviewFiles lets the planner review the files after a turn, and posts its next letter.
func (r *relay) reviewFiles(n *Node, rd *reader) {
	f, m := r.plannerOf(n, rd), n.chat.Mailbox()
	if f == nil || len(rd.plan.Boxes) == 0 || len(m.Boxes().Relays()) == 0 {
		return
	}
	if members := demes.SortedDevices(n.chat.Facts().State().Members); !slices.Equal(members, f.members) || f.wasRead != m.IsRead() {
		f.members, f.wasRead = members, m.IsRead()
		f.ForgetReaders()
	}
	if m.IsRead() {
		f.CheckForLoss()
	}
	if l := f.Review(m.IsRead() && !rd.busy && !m.Writer().IsDue()); l != nil {
		secrets := rd.plan.Boxes[len(rd.plan.Boxes)-1].Secrets
		isTaken := r.offer(n, secrets[max(0, len(secrets)-2)], l.Raw, "a file letter") // the last secret is next week's
		r.later(n, rd, func(*mailbox.Mailbox) { f.At(n.clock()).Done(isTaken) })
	}
	r.driveOf(n).records = f.Stored()
	if at := f.Deadline(); at != 0 && at != f.timer {
		f.timer = at
		r.At(int64(at)-n.clock().Mono, func() {
			if n.chat == rd.chat && f.timer == at {
				n.input(func() {})
			}
		})
	}
}
