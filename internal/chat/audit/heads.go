package audit

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// HeadForBeat returns the settled head that this voter names in its beats, or nil if
// this device has no vote.
func (a *Audit) HeadForBeat() *wire.Head {
	if !a.namesHead() {
		return nil
	}
	return wire.PutHead(a.beatHead)
}

func (a *Audit) namesHead() bool { return a.Raft.Group != nil && a.State.Votes(a.Self) }

// NameHead lets the beats name the newest settled head, but not more often than HeadPace
// allows.
func (a *Audit) NameHead() {
	if at := a.HeadAt(); at != 0 && at <= a.Now.Mono {
		a.beatHead, a.beatHeadAt = a.Log.Safe, a.Now.Mono
	}
}

// HeadAt returns when NameHead has something to do, in Mono ms; 0: the beats name the newest
// head. By that, members notice that they lack something.
func (a *Audit) HeadAt() int64 {
	if !a.namesHead() || a.beatHead == a.Log.Safe {
		return 0
	}
	return max(a.beatHeadAt+a.Calm(HeadPace), 1)
}

// Compare checks the head that another voter names in its beats against the log here.
// If they differ, the host has told two orders, or a voter lies. The other voter is
// shown what the host signed for this device, and there is a doubt until the host has
// signed that index.
func (a *Audit) Compare(from demes.DeviceID, head demes.Head) {
	p := a.Peer(from)
	if head.Line != a.State.Head.Line || head.Index == 0 || head == p.Compared || a.IsSplit() {
		return
	}
	mine, here := a.HashAt(head.Index)
	if here && mine == head.Hash {
		p.Compared = head
	}
	if here && mine == head.Hash && head.Index >= a.UnconfirmedFrom && from != a.State.Host {
		a.UnconfirmedFrom = 0 // another voter has the same log
	}
	if !here || mine == head.Hash {
		return
	}
	a.checkSigned()
	if a.signed.raw != nil {
		a.Send(from, &wire.Frame{Kind: &wire.Frame_Head{Head: a.signed.raw}})
	}
	if a.Doubt == 0 && a.signed.head.Index < head.Index {
		a.Doubt, a.DoubtAt = head.Index, a.Now.Mono
	}
}

// StepHead takes a head signed by the host, from the host or from a member that it was
// sent to. If it contradicts what this device settled on the host's word, that proves
// that the host tells different orders.
func (a *Audit) StepHead(from demes.DeviceID, m *wire.SignedHead) error {
	signed, err := a.open(m)
	if err != nil {
		return fmt.Errorf("from %s: %w", from.Short(), err)
	}
	head, signer := signed.head, signed.signer
	if head.Line != a.State.Head.Line || signer != a.State.Host || signer == a.Self || a.IsSplit() {
		return nil
	}
	if mine, here := a.HashAt(head.Index); here && mine != head.Hash {
		a.recordLie(signer, m)
		return nil
	}
	if signer == from {
		a.checkSigned()
		a.newSigned = signed // it is compared once that index is settled here
	}
	return nil
}

// signedHead is a head whose signature was checked. The zero value is none.
type signedHead struct {
	raw    *wire.SignedHead
	head   demes.Head
	signer demes.DeviceID
}

// open checks the signature of a head.
func (a *Audit) open(m *wire.SignedHead) (signedHead, error) {
	a.Verified++
	head, signer, err := wire.OpenHead(m, a.ChatID)
	return signedHead{m, head, signer}, err
}

// checkSigned compares the host's newest signed head with the log, once the log reaches
// it. That may end a doubt.
func (a *Audit) checkSigned() {
	if a.newSigned.raw == nil {
		return
	}
	head, signer := a.newSigned.head, a.newSigned.signer
	mine, here := a.HashAt(head.Index)
	switch {
	case head.Line != a.State.Head.Line || signer != a.State.Host:
		a.newSigned = signedHead{}
	case here && mine != head.Hash:
		a.recordLie(signer, a.newSigned.raw)
	case here:
		a.signed, a.newSigned = a.newSigned, signedHead{}
		if head.Index >= a.Doubt {
			a.Doubt, a.DoubtAt = 0, 0
		}
	}
}

// Signed returns the newest head that a host has signed and that agrees with the log here;
// nil: none.
func (a *Audit) Signed() *wire.SignedHead { return a.signed.raw }

// SaveSigned stores it on a keeper, which proves the order with it after a restart, too.
func (a *Audit) SaveSigned() {
	if !a.IsKeeper() {
		return
	}
	if a.checkSigned(); a.signed.raw != a.saved {
		a.saved = a.signed.raw
		a.Put("signed", wire.Marshal(a.saved))
	}
}

// Restore reads what SaveSigned has stored.
func (a *Audit) Restore(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	m := &wire.SignedHead{}
	err := wire.Unmarshal(raw, m)
	if err == nil {
		a.newSigned, err = a.open(m)
	}
	return err
}

// checkDoubt holds the host for a liar if it has not signed its head within SignWithin
// of a voter's doubt: an honest host can always sign.
func (a *Audit) checkDoubt() {
	if a.Doubt == 0 || a.IsSplit() {
		return
	}
	if a.checkSigned(); a.Doubt != 0 && a.Now.Mono-a.DoubtAt >= SignWithin {
		if host, known := a.CurrentHost(); known && host == a.State.Host && host != a.Self {
			a.recordLie(host, nil)
		}
		a.Doubt, a.DoubtAt = 0, 0
	}
}

// recordLie records that a host has told two orders, and ends this device's part in
// them: two logs that differ at the same index cannot become one again. It sends the
// signed heads to everybody, because those who were told the other order have to see
// both. head is the proof, or nil if the host refused to sign.
//
// If this device took a part of its log on the word of one person, that person may be
// the liar. Then it only marks itself as misinformed.
func (a *Audit) recordLie(liar demes.DeviceID, head *wire.SignedHead) {
	if a.UnconfirmedFrom != 0 {
		a.Misinformed = true
		return
	}
	a.SetLie(session.Lie{Host: liar, Term: a.State.Term})
	if head != nil {
		a.Put("lie:"+liar.String(), wire.Marshal(head)) // the proof
	}
	for _, d := range a.ConnectedPeers() {
		for _, one := range []*wire.SignedHead{head, a.signed.raw, a.newSigned.raw} {
			if one != nil {
				a.Send(d, &wire.Frame{Kind: &wire.Frame_Head{Head: one}})
			}
		}
	}
	a.voting.GiveUpVote()
	a.Notify(session.Notice{Kind: session.NoticeHost, Peer: liar, Text: a.Name(liar) + " sent the members different versions of this chat. The chat continues without it"})
}

// Forgive forgets the lie of this line: this device has come back to stay, and takes the log that
// the others have. Its own log may come from the liar, so it counts as unconfirmed.
func (a *Audit) Forgive() {
	if a.IsSplit() {
		a.UnconfirmedFrom = 1
		a.SetLie(session.Lie{})
	}
}

// CompareHost compares the head that the host names with the log here. If they differ
// and others follow this host, too, then it was this device that was misinformed: by
// somebody with whom it was alone.
func (a *Audit) CompareHost(host demes.DeviceID, head demes.Head) {
	now, known := a.CurrentHost()
	if !known || now != host || head.Line != a.State.Head.Line || a.IsSplit() {
		return
	}
	switch mine, here := a.HashAt(head.Index); {
	case here && mine == head.Hash:
		a.BackTo = 0
	case here && a.HasFollowers(host, 2):
		a.Misinformed = true
	}
}

// CompareRaft checks a log that this voter took on one person's word. If the council has committed an
// entry of a later term at the place of its last one, that person has lied. Otherwise this device
// could be elected, sign that log, and count as the liar.
func (a *Audit) CompareRaft() {
	if a.UnconfirmedFrom != 0 && !a.IsSplit() && a.Raft.Group.CommittedTerm(a.State.Slot) > a.State.Term {
		a.Misinformed = true
	}
}

// Misfit notes that a device sent an entry of a line that does not fit onto the log here. If that is a
// host whom others follow, and this device is stuck, their logs differ. CompareHost cannot see it,
// because the host's head is out of reach.
func (a *Audit) Misfit(from demes.DeviceID, line uint64) {
	host, known := a.CurrentHost()
	stuck := a.Now.Mono-a.Log.MovedAt >= session.StuckAfter
	if known && host == from && line == a.State.Head.Line && stuck && !a.IsSplit() && a.HasFollowers(host, 2) {
		a.Misinformed = true
	}
}
