package modeltest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
)

// hasWhole reports whether a view shows a message with its files, or that the message was deleted or hidden.
func hasWhole(v demes.MessageView) bool {
	lacksFile := slices.ContainsFunc(v.Files, func(f demes.FileView) bool { return !f.Here })
	return v.ID != "" && v.Problem == nil && !lacksFile
}

// recordWhatItHad records the messages of a device that is about to be lost. Their receipts stay true.
func (w *world) recordWhatItHad(d *device) {
	d.disk.planKill(anywhere, 0)
	d.setOffline(true)
	d.start()
	if d.owner.had == nil {
		d.owner.had = map[string]bool{}
	}
	all, _ := d.messages(w.chat) // it may not have the chat
	for _, v := range all {
		d.owner.had[v.ID] = d.owner.had[v.ID] || hasWhole(v)
	}
	for _, m := range w.messages {
		d.owner.had[m.id] = d.owner.had[m.id] || d.deletesHere
	}
}

// checkReceiptsNow checks the receipts of the running devices, whatever faults are in force.
func (w *world) checkReceiptsNow() error {
	var running []*snapshot
	for _, d := range w.devices() {
		if !d.isRunning() {
			continue
		}
		s, err := w.snapshotOf(d)
		if err == nil {
			running = append(running, s)
		}
	}
	return w.checkReceipts(running)
}

func TestMailShowsOnlyTrueReceiptsOfAPendingMessage(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) { w.must(receiveWhileTheVoterIsAway(w)) })
}

// receiveWhileTheVoterIsAway has Ana get a message of Cy, and not read it. Ben, the only voter, does not get it.
func receiveWhileTheVoterIsAway(w *mailWorld) error {
	cy := w.cy.devices[0]
	var sent *message
	w.during(cy, func() { sent = w.sayPadded(cy, 0) })
	for _, d := range w.ana.devices {
		w.visit(d)
	}
	w.visit(cy)
	for _, d := range w.devices() {
		w.restartOffline(d)
	}
	defer w.stopAll()
	s, err := w.snapshotOf(cy)
	w.must(err)
	last := s.messages[len(s.messages)-1]
	isPending := last.ID == sent.id && last.Position == nil
	if !isPending || !isDelivered(s.receiptsOf(last)[w.ana]) {
		w.fatalf("the scene needs Ana's receipt for a pending message")
	}
	return w.checkReceiptsNow()
}

// receiptsOf returns the receipts that a device shows for a message of the model; nil if it is gone.
func (s *snapshot) receiptsOf(v demes.MessageView) map[*person]demes.ReceiptState {
	w := s.world
	if !isReadable(v) || w.byID(v.ID) == nil {
		return nil
	}
	all, err := s.Receipts(ctx, w.chat, w.eventID(v))
	if !s.isRunning() {
		return nil
	}
	w.must(err)
	states := map[*person]demes.ReceiptState{}
	for _, one := range all.Receipts {
		at := slices.IndexFunc(w.people(), func(p *person) bool { return p.account.String() == one.Account })
		states[w.people()[at]] = one.State
	}
	return states
}

func isDelivered(state demes.ReceiptState) bool {
	return state == demes.ReceiptDelivered || state == demes.ReceiptRead
}

// checkReceipts checks each receipt that a device shows against what the other person's devices show.
func (w *world) checkReceipts(all []*snapshot) error {
	for _, s := range all {
		for _, v := range s.messages {
			for p, state := range s.receiptsOf(v) {
				if isDelivered(state) && !p.mayHave(v, state) {
					return fmt.Errorf("T1: %s shows %s as %s for %s, whose devices do not", s.name, w.byID(v.ID).words[0], state, p.name)
				}
			}
		}
	}
	return nil
}

// mayHave reports whether a receipt is true of one of the person's devices, or cannot be checked now.
func (p *person) mayHave(v demes.MessageView, state demes.ReceiptState) bool {
	has, hasRead := p.had[v.ID], len(p.lost) > 0
	for _, d := range p.devices {
		if !d.isRunning() || d.deletesHere {
			return true
		}
		theirs, _ := d.FindMessage(ctx, d.world.chat, d.world.eventID(v)) // the zero value if it is unknown
		has = has || hasWhole(theirs)
		isBelowMark := theirs.Position != nil && d.view().Desk.Read >= *theirs.Position
		isUnknown := theirs.ID == ""
		hasRead = hasRead || isUnknown || isBelowMark || theirs.ReadAhead
	}
	return has && (hasRead || state != demes.ReceiptRead)
}

// checkReceiptsArrive checks that an author's ticks count the receipts, and include everybody who is owed the message.
func (w *world) checkReceiptsArrive(members []*snapshot) error {
	for _, s := range members {
		for _, v := range s.messages {
			states := s.receiptsOf(v)
			isOwnSettled := v.Mine && v.Position != nil
			if !isOwnSettled || states == nil || s.isAsleep() {
				continue
			}
			m := w.byID(v.ID)
			for _, other := range members {
				mayLackFile := len(v.Files) > 0 && (other.deletesHere || other.isAsleep() || m.expires || w.mail.isBeyondMail(v))
				if other.owner != s.owner && other.isOwed(m) && !mayLackFile && !isDelivered(states[other.owner]) {
					return fmt.Errorf("T1: %s has %s, but %s shows it as %s", other.name, m.words[0], s.name, states[other.owner])
				}
			}
			if got, want := tickOf(s.chat, v), tickFrom(states); got != want {
				return fmt.Errorf("T1: on %s, %s has the tick %+v, and its receipts make %+v", s.name, m.words[0], got, want)
			}
		}
	}
	return nil
}

// tick is what the page shows beside a message.
type tick struct {
	audience, delivered int
	isRead              bool
}

func tickOf(chat demes.ChatView, v demes.MessageView) tick {
	var run demes.ReceiptRun
	for _, one := range chat.Receipts {
		if one.From <= *v.Position {
			run = one
		}
	}
	if v.FilesDelivered != nil {
		run.Delivered = min(run.Delivered, *v.FilesDelivered)
	}
	return tick{run.Audience, run.Delivered, min(run.Read, run.Delivered) == run.Audience}
}

func tickFrom(states map[*person]demes.ReceiptState) tick {
	sum := tick{isRead: true}
	for _, state := range states {
		if state == demes.ReceiptJoinedLater {
			continue
		}
		sum.audience++
		if isDelivered(state) {
			sum.delivered++
		}
		sum.isRead = sum.isRead && state == demes.ReceiptRead
	}
	return sum
}
