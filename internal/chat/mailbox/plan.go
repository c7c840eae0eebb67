package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Plan lists the boxes that the caller has to read from the relays.
type Plan struct {
	Version uint64
	Boxes   []Box // leads, and then those of the chat, oldest first
	Invites Box   // where guests and further devices of members post join requests
}

// Box describes one box to read: its relays, and its secret for each week.
type Box struct {
	ID       uint64
	Relays   []string
	Spares   []string // read too, and posted to only if no other relay takes a letter
	Secrets  []demes.Hash
	Annexes  []demes.Hash // this device's secret beside each of those; their letters go to Step too
	Personal []demes.Hash // further secrets to read there; their letters go to StepPersonal
	Position              // as it was passed to SetPositions
}

// Plan returns the store-and-forward queues that the caller has to read from the relays, with their secrets. It
// lists none unless this device is listening.
func (m *Mailbox) Plan() Plan {
	p := Plan{Version: m.boxes.version}
	if m.phases.phase().reads() == readsNothing {
		return p
	}
	week := weekOf(m.wall())
	add := func(b *box) {
		first := max(b.Week+wire.SecretWeeks, week+1) - wire.SecretWeeks
		position := b.Position
		if m.numbering.isLastOutdated() { // that release has read no annex
			position = Position{Own: b.Own}
		}
		one := Box{ID: b.ID, Relays: b.Relays, Spares: m.boxes.sparesFor(b), Secrets: []demes.Hash{b.secretIn(first)}, Position: position}
		for w := first; w <= week; w++ { // another clock may be a week ahead
			one.Secrets = append(one.Secrets, wire.NextSecret(one.Secrets[len(one.Secrets)-1]))
		}
		one.Annexes = wire.AnnexSecrets(one.Secrets, m.facts.Self())
		p.Boxes = append(p.Boxes, one)
	}
	for _, l := range m.boxes.distinctLeads(week) {
		add(&l.box)
	}
	for _, b := range m.boxes.stored.Boxes {
		if len(b.Relays) > 0 {
			add(b)
			p.Invites.Relays = union(b.Relays, p.Invites.Relays)
		}
	}
	p.Boxes[len(p.Boxes)-1].Personal = m.personalSecrets(m.facts.Self())
	if m.phases.phase().reads() == readsAll {
		p.Invites.Relays, p.Invites.Secrets = union(p.Invites.Relays, m.boxes.choice.relays), m.joinBoxes.Secrets()
		p.Invites.Position = m.boxes.stored.InvitesRead.For(p.Invites.Secrets)
	}
	return p
}

// storePositions stores the positions that are safe to resume from.
func (m *Mailbox) storePositions() {
	if _, has := m.boxes.positions[InvitesID]; has && m.joinBoxes.IsIdle() {
		m.boxes.storeInvitesPosition(m.joinBoxes.Secrets())
	}
	for _, b := range m.boxes.stored.Boxes {
		if _, has := m.boxes.positions[b.ID]; has && !m.hasUnstoredEffects() {
			m.boxes.storePosition(b)
		}
	}
}

// hasUnstoredEffects reports whether a restart would lose something that a letter has brought or calls for.
func (m *Mailbox) hasUnstoredEffects() bool {
	isUnapplied := len(m.catchUp.waiting.letters)+len(m.inbox.expulsions)+len(m.requester.responses) > 0
	isUnanswered := m.signals.due || m.writer.receiptAt != 0 || m.writer.councilAt != 0 || len(m.copyCheck.forks) > 0
	isBusy := !m.facts.IsDurable() || m.history.IsAdopting() || m.answers.dispatches.HasUnhandled() || m.council.HasUnappended()
	mayNeedThem := !m.facts.Checked() || m.keys.NeedsKeys() || m.catchUp.hasGap() && m.catchUp.stored.Resend == 0
	return isUnapplied || isUnanswered || isBusy || mayNeedThem
}
