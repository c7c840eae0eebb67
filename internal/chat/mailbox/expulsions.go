package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// linkFirstDelay is how long an expulsion waits while a member is connected, in ms. The link brings the entry of
// the removal, which a voter has to sign before it goes.
const linkFirstDelay = 2_000

type expulsion struct {
	*wire.Expulsion
	from demes.DeviceID
}

// queueExpulsion retains an expulsion of this membership for judgeExpulsions.
func (in *inbox) queueExpulsion(from demes.DeviceID, s *wire.Slip) {
	x := s.GetExpulsion()
	isCurrent := x.GetIndex() > in.facts.State().Head.Index && s.GetWrittenMs() > int64(in.numbering.Began)
	if wire.Device(x.GetDevice()) != in.facts.Self() || !isCurrent {
		return
	}
	in.expulsions = slices.DeleteFunc(in.expulsions, func(old expulsion) bool { return old.from == from })
	if in.facts.Knows(from) || len(in.expulsions) < maxLeads {
		in.expulsions = append(in.expulsions, expulsion{x, from})
		in.linkFirstUntil = timing.Mono(in.now() + linkFirstDelay)
	}
	if in.boxes.dropLeadOf(from) {
		in.phases.leadsChanged()
	}
}

// judgeExpulsions ends this membership if somebody who may remove this device says that it is over. That waits for
// the letters and leads, which may show that this somebody was removed first.
func (in *inbox) judgeExpulsions() {
	awaitsLink := timing.Mono(in.now()) < in.linkFirstUntil && in.peers.AnyMemberConnected()
	if len(in.expulsions) == 0 || in.boxes.isLeftBehind() || awaitsLink {
		return
	}
	members := in.facts.State().Members
	me := members[in.facts.Self()]
	for _, x := range in.expulsions {
		if in.facts.Gone() || x.GetIndex() <= in.facts.State().Head.Index {
			continue
		}
		in.membership.HandleRemovalProofs([]*wire.RemovalProof{x.GetProof()})
		isMember := !in.roster.IsOut(x.from)
		isProven := in.roster.RemovalOf(me) != nil || isMember && ledger.MayRemove(members[x.from], me)
		switch {
		case isProven && x.GetLeft():
			in.status.Dismiss()
		case isProven:
			in.status.Expel()
		case isMember && x.from != me.Device:
			in.readers.recordUnread(in.readers.recipient(x.from), true) // that one reads no letter of this device
		}
	}
	in.expulsions = nil
	in.updatePhase()
}

func (in *inbox) reset() { in.expulsions, in.linkFirstUntil = nil, 0 }
