package recovery

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Visit is a request for a short connection to exchange adverts (partition summaries) with a device that may be on
// another side.
type Visit struct {
	To        demes.DeviceID
	Addresses []string
	Ask       *wire.JoinAsk
}

// Reached records that a connection to member d has succeeded. If d then sends no frames, it is probed to find out
// whether it is in another partition of the chat.
func (r *Recovery) Reached(d demes.DeviceID) {
	if _, noted := r.adverts.reached[d]; !noted && r.facts.State().IsMember(d) && d != r.facts.Self() {
		r.adverts.reached[d] = r.facts.Now().Mono
		if r.adverts.received[d] == nil {
			delete(r.adverts.visited, d)
		}
	}
}

// Introduce schedules a probe of unknown device d, to learn whether d is in another partition of this chat. It is
// called when the user opens an invite link from d.
func (r *Recovery) Introduce(d demes.DeviceID, addresses []string) {
	if len(r.adverts.introduced) >= maxVisitsPerTurn {
		clear(r.adverts.introduced)
	}
	r.adverts.introduced[d] = addresses
	r.adverts.resetBackoff()
}

// DrainVisits returns and clears the queued visits (probes that ask a device which network partition it is in).
// The caller sends them, and passes each response to HandleVisitResponse.
func (r *Recovery) DrainVisits() (due []Visit) {
	due, r.adverts.due = r.adverts.due, nil
	return due
}

// isFromAbandonedLine reports whether d is known only from an abandoned line (fork of the chat's log). Such a
// device was never a member in the current fork, and may know none of its members.
func (r *Recovery) isFromAbandonedLine(d demes.DeviceID) bool {
	_, was := r.facts.State().Gone[d]
	unknownInLine := len(r.facts.Lines().Known) > 0 && !r.facts.State().IsMember(d) && !was
	if !unknownInLine || r.roster.CertOf(d) == nil {
		return false
	}
	return !r.roster.WasRemoved(r.roster.PersonOf(d)) && !r.roster.WasRevoked(d)
}

// isConnectedInLine reports whether a device exchanges frames with this device and uses the same fork of the
// chat's log, which shows that both are in the same partition.
func (r *Recovery) isConnectedInLine(d demes.DeviceID) bool {
	return r.exchangesFrames(d) && r.peers.SameLine(d)
}

// isUnlinkedOnSameSide reports whether d is an unconnected member of a very large chat, and its advert names this
// device's line and working host. Such members need no link, so no frames will confirm that they are on one side.
func (r *Recovery) isUnlinkedOnSameSide(d demes.DeviceID, theirs *advert) bool {
	state := r.facts.State()
	if len(state.Members) <= fanout.Threshold || r.peers.IsConnected(d) || !r.hasWorkingHost() {
		return false
	}
	host, _ := r.hosts.CurrentHost()
	mutualMembers := state.IsMember(d) && theirs.GetKnows()
	followsSameHost := theirs.GetFollowers() > 0 && wire.Device(theirs.GetHost()) == host
	return mutualMembers && followsSameHost && theirs.GetHead().GetLine() == state.Head.Line
}

// wantsDepartureOf reports whether to ask a removed device for the commit that removes it. That is the last resort: a
// higher side may have the commit too, and once it has settled here, switching there would need the user's consent.
func (r *Recovery) wantsDepartureOf(d demes.DeviceID) bool {
	at, isReached := r.adverts.reached[d]
	lacksCommit := isReached && r.membership.IsRemovalOutstanding(d)
	return lacksCommit && r.route.since == 0 && r.elapsed(at, 2*SwitchDelay)
}

// toVisit returns the devices to probe because they may be in another partition of the chat, sorted.
func (r *Recovery) toVisit() []demes.DeviceID {
	set := map[demes.DeviceID]bool{}
	for d, at := range r.adverts.reached {
		set[d] = r.elapsed(at, session.RequestTimeout) // most connect meanwhile
	}
	for d := range r.adverts.received {
		set[d] = r.facts.State().IsMember(d) // a stranger visits this device, and may not be reachable itself
	}
	for _, d := range r.roster.Devices() {
		set[d] = set[d] || r.isFromAbandonedLine(d) || r.exchangesFrames(d)
	}
	for d := range r.adverts.introduced {
		set[d] = true
	}
	maps.DeleteFunc(set, func(d demes.DeviceID, visit bool) bool {
		if !visit || r.isConnectedInLine(d) {
			return true
		}
		return r.facts.State().IsMember(d) && r.roster.IsOut(d) && !r.wantsDepartureOf(d)
	})
	if r.route.reentry != nil {
		for _, d := range r.route.contacts {
			set[d] = true
		}
	}
	maps.DeleteFunc(set, func(d demes.DeviceID, _ bool) bool { return !r.roster.MayDial(d) && !r.peers.IsConnected(d) })
	return demes.SortedDevices(set)
}

// planVisits queues the next probes that search for other partitions of the chat, and expires old probe results.
// The interval between probes grows over time. It is reset when ownSize, the size of this device's partition,
// changes.
func (r *Recovery) planVisits(ownSize Rank) {
	c := &r.adverts
	for d, theirs := range c.received {
		if r.isUnlinkedOnSameSide(d, theirs) {
			delete(c.received, d)
			delete(c.reached, d)
		}
	}
	maps.DeleteFunc(c.received, func(d demes.DeviceID, heard *advert) bool {
		return r.isConnectedInLine(d) || r.elapsed(heard.at, maxVisitInterval+AttemptTimeout)
	})
	maps.DeleteFunc(c.reached, func(d demes.DeviceID, at int64) bool { return r.isConnectedInLine(d) || r.elapsed(at, AttemptTimeout) })
	maps.DeleteFunc(c.introduced, func(d demes.DeviceID, _ []string) bool { return r.facts.State().IsMember(d) })
	devices := r.toVisit()
	if ownSize != c.rank || len(devices) == 0 {
		c.resetBackoff()
	}
	c.rank = ownSize
	if !r.exchangesAdverts() || len(devices) == 0 {
		return
	}
	c.since, c.due = cmp.Or(c.since, r.facts.Now().Mono), nil
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int { return cmp.Compare(c.visited[a], c.visited[b]) })
	for _, d := range devices {
		pause := min(max((r.facts.Now().Mono-c.since)/8, SwitchDelay), maxSilentVisitInterval)
		_, near := c.reached[d]
		responds := near || c.received[d] != nil
		if responds && (r.route.since != 0 || !r.peers.EitherSleeps(d)) {
			pause = min(pause, maxVisitInterval)
		} else if c.declined[d] && r.facts.Now().Mono-c.since >= AttemptTimeout {
			pause = maxSilentVisitInterval
		}
		switch at := c.visited[d]; {
		case at != 0 && !r.elapsed(at, pause):
		case len(c.due) == maxVisitsPerTurn:
			r.elapsed(r.facts.Now().Mono, ReviewInterval)
		default:
			c.due, c.visited[d] = append(c.due, r.newVisit(d)), r.facts.Now().Mono
			r.elapsed(r.facts.Now().Mono, pause)
		}
	}
}

// newVisit builds the request that sends d the summary of this device's partition. It includes a join request if
// this device wants d to readmit it.
func (r *Recovery) newVisit(d demes.DeviceID) Visit {
	trusted := !r.membership.IsRemovalOutstanding(d)
	v := Visit{To: d, Addresses: r.roster.LastAddresses(d), Ask: &wire.JoinAsk{Advert: r.advertFor(d, trusted)}}
	if m := r.facts.State().Members[d]; m != nil {
		v.Addresses = m.Addresses
	} else if heard := r.adverts.received[d]; heard != nil && len(heard.GetAddresses()) > 0 {
		v.Addresses = heard.GetAddresses()
	} else if told, is := r.adverts.introduced[d]; is {
		v.Addresses = told
	}
	if e := r.route.reentry; e != nil && slices.Contains(r.route.contacts, d) {
		v.Ask.Request, v.Ask.KeyPackage, v.Ask.Returns = e.ask.GetRequest(), e.ask.GetKeyPackage(), e.ask.GetReturns()
	}
	return v
}
