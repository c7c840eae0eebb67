package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// fileParts is how many letters the file of a scene takes.
const fileParts = 3

// mailedFile is a chat of three whose founder has sent a file, which nobody has read yet.
type mailedFile struct {
	*parted
	id           demes.Hash
	prompt, late *Node // the readers
}

func withMailedFile(t *testing.T) *mailedFile {
	p := partedChat(t, 1, 3, lan.Planted)
	f := &mailedFile{parted: p, prompt: p.Nodes[1], late: p.Nodes[2]}
	p.visit(p.founder, func() { f.id = p.relay.sendFile(p.founder, (fileParts-1)*chunks.Size+100) })
	return f
}

// fileLetter returns the file letter in a note, or nil.
func (p *parted) fileLetter(l stored) *wire.FileLetter {
	if l.body != nil {
		return nil
	}
	opened, _ := wire.OpenFileLetter(l.raw, p.Chat)
	return opened.FileLetter
}

func (p *parted) isFileLetter(l stored) bool { return p.fileLetter(l) != nil }
func (p *parted) isPart(l stored) bool       { return p.fileLetter(l).GetPart() != nil }

// wantFile fails unless a device has the whole file after one visit.
func (f *mailedFile) wantFile(n *Node) {
	f.t.Helper()
	f.visit(n)
	if d := f.relay.driveOf(n); !d.Has(f.id) || f.Err() != nil {
		f.t.Fatalf("%s has the parts %b of %d: %v", n.Name, d.HeldParts(f.id), fileParts, f.Err())
	}
}

// wantSilence fails if the members post a file letter in the next three weeks.
func (f *mailedFile) wantSilence(nodes ...*Node) {
	f.t.Helper()
	if last := f.lastWeekWith(f.isFileLetter, 3, nodes...); last > 0 {
		f.t.Errorf("a file letter is posted %d weeks later", last)
	}
}

func TestAFileReachesThoseWhoNeverMeetItsAuthor(t *testing.T) {
	f := withMailedFile(t)
	if status := f.relay.driveOf(f.founder).status[f.id]; status != (parts.Progress{IsPosted: true}) {
		t.Errorf("the author is told that the file waits: %+v", status)
	}
	f.wantFile(f.prompt)
	f.wantFile(f.late)
	f.visit(f.founder)
	for _, n := range []*Node{f.prompt, f.late} {
		if !f.relay.driveOf(f.founder).holders[fileCopy{n.ID, f.id}] {
			t.Errorf("the author has no receipt of %s", n.Name)
		}
	}
	if posted := f.countSince(0, f.isPart); posted != fileParts {
		t.Errorf("%d parts are posted, want %d", posted, fileParts)
	}
	f.wantSilence(f.Nodes...)
}

func TestAFileIsRepeatedUntilTheLastReaderConfirms(t *testing.T) {
	longtest.Only(t)
	f := withMailedFile(t)
	f.wantFile(f.prompt)
	f.lastWeekWith(f.isPart, 3, f.founder, f.prompt) // the first copy expires
	if posted := f.countSince(0, f.isPart); posted > 3*fileParts {
		t.Errorf("%d parts are posted, want at most three copies of %d", posted, fileParts)
	}
	f.wantFile(f.late)
	if f.lastWeekWith(f.isPart, 1, f.Nodes...) > 0 { // the author reads the last receipt, and says so
		t.Error("a part is posted after all have confirmed")
	}
	f.wantSilence(f.Nodes...)
}

func TestAReaderGetsAnOldFileFromAnyHolder(t *testing.T) {
	longtest.Only(t)
	f := withMailedFile(t)
	f.wantFile(f.prompt)
	f.lastWeekWith(f.isPart, 3, f.prompt) // the author does not return
	f.visit(f.late)
	if f.relay.driveOf(f.late).HeldParts(f.id) != 0 {
		t.Fatal("the scene needs a file that has expired")
	}
	f.visit(f.prompt, func() { f.Run(10_000) })
	f.lastWeekWith(f.isPart, 3, f.prompt) // the first answer expires too
	f.visit(f.prompt, func() { f.Run(10_000) })
	f.wantFile(f.late)
	f.wantSilence(f.prompt, f.late)
}

func TestAFileIsPostedAgainIfTheRelayLosesIt(t *testing.T) {
	longtest.Only(t)
	f := withMailedFile(t)
	f.relay.forget()
	f.visit(f.founder)
	f.wantFile(f.prompt)
}

func TestAFileEndsForAReaderWhoNeverReturns(t *testing.T) {
	longtest.Only(t)
	t.Run("unasked", func(t *testing.T) {
		f := withMailedFile(t)
		f.wantFile(f.prompt)
		if last := f.lastWeekWith(f.isPart, 8, f.founder, f.prompt); last < 2 || last > 4 {
			t.Errorf("the last part is of week %d, want one in the second half of the first month", last)
		}
	})
	t.Run("after a request", func(t *testing.T) {
		f := withMailedFile(t)
		f.wantFile(f.prompt)
		f.lastWeekWith(f.isPart, 8, f.founder, f.prompt)
		f.rounds(1, f.late, f.founder, f.late) // it gets the message, and asks for the file
		const weeks = session.ServiceTimeout / wire.WeekMs
		if last := f.lastWeekWith(f.isPart, weeks+2, f.founder, f.prompt); last < weeks-2 || last > weeks {
			t.Errorf("the last part is of week %d, want about %d", last, weeks)
		}
		// The author asks for the receipt 34 times, and the other reader repeats its own for as long as any answer.
		if last := f.lastWeekWith(f.isFileLetter, 34+weeks+4, f.founder, f.prompt); last > 34+weeks {
			t.Errorf("a file letter is posted %d weeks after that", last)
		}
	})
}
