package invites

import (
	"github.com/demes-chat/demes"
)

// Mailing says how far an invite link has got by mail.
type Mailing int

// The degrees of Mailing, in ascending order.
const (
	Unmailable Mailing = iota - 2 // no shared chat can post it where the person reads, until a member comes
	Unneeded                      // a link has delivered it
	Unposted
	Posted
	Announced // the chat's first message can be fetched, and the server is asked to wake the person
)

// Progress says how far the open offers of a chat have got.
type Progress struct {
	AreMailed     bool // a relay has each of them
	HasUnmailable bool
	IsPosting     bool     // one has yet to be announced, which needs this device to stay open
	NeedsAuthor   bool     // one needs another visit of this device before its person can read
	Prepared      []string // the accounts that are admitted in advance, and may not know of the chat
}

// ProgressOf returns the progress of a chat's offers.
func (o *Offers) ProgressOf(chat demes.ChatID) Progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	p := Progress{AreMailed: true}
	for _, one := range o.open {
		if one.Chat != chat.String() {
			continue
		}
		mailing := o.mailings[one.Link]
		p.AreMailed = p.AreMailed && mailing >= Posted
		p.HasUnmailable = p.HasUnmailable || mailing == Unmailable
		isUnderWay := mailing == Unposted || mailing == Posted
		p.IsPosting = p.IsPosting || isUnderWay && !one.isInherited() && !one.WasAnnounced
		p.NeedsAuthor = p.NeedsAuthor || !one.IsComplete && !one.WantsPrekeys || one.IsRenewed
		if one.IsPrepared {
			p.Prepared = append(p.Prepared, one.Account)
		}
	}
	return p
}
