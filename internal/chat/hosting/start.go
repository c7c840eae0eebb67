package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// StartTimeout is how long the start of a chat waits for missing latency measurements, in ms.
const StartTimeout = 2_000

// start holds when the founder requested the start of the chat and when it settled, in Mono ms; 0 means not yet.
type start struct{ requestedAt, settledAt int64 }

// Start requests that a newly created chat be opened for messages. That happens once the latencies between its
// members are measured. Only the founder may call it.
func (h *Hosting) Start() error {
	if h.facts.Phase() != demes.PhaseLobby || h.facts.State().Live {
		return demes.Problem(demes.CodeWrongPhase, "The chat has already started", "You can write messages now.")
	}
	if h.facts.Self() != h.facts.State().Founder {
		return demes.ProblemOf(demes.CodeNotAllowed, "Only the founder can start the chat",
			demes.Wordsf("Ask %s to press Start chat.", h.roster.Name(h.facts.State().Founder)))
	}
	if h.starting.requestedAt == 0 {
		h.starting.requestedAt = h.facts.Now().Mono
	}
	h.dirty, h.planAt = true, 0 // the succession comes first, without waiting for its interval
	h.hosts.ScheduleDuties(0)
	return nil
}

// startWhenMeasured submits the event that opens a new chat for messages, if the founder has requested it. It
// first waits up to StartTimeout for the latencies between the members to be measured.
func (h *Hosting) startWhenMeasured() {
	if h.starting.requestedAt == 0 || h.starting.settledAt != 0 || h.outbox.LastSeq() > h.facts.State().Members[h.facts.Self()].LastSeq {
		return
	}
	if !h.allMeasured() && h.facts.Now().Mono-h.starting.requestedAt < StartTimeout || h.dirty {
		h.hosts.ScheduleDuties(50)
		return
	}
	_, _ = h.outbox.Submit(demes.KindStart, wire.Marshal(&wire.Start{}), "")
}

// allMeasured reports whether there is a latency report for every pair of connected members that needs one.
func (h *Hosting) allMeasured() bool {
	return h.allPairs(func(pair [2]demes.DeviceID) bool { return h.reports[pair] != nil || !h.needsMeasuring(pair) })
}

// allPairs reports whether the predicate holds for every ordered pair of connected members, including this device.
func (h *Hosting) allPairs(holds func(pair [2]demes.DeviceID) bool) bool {
	there := append(h.peers.ConnectedMembers(), h.facts.Self())
	for _, from := range there {
		for _, to := range there {
			if from != to && !holds([2]demes.DeviceID{from, to}) {
				return false
			}
		}
	}
	return true
}

// Started records that the event which opens the chat for messages is committed, and schedules the Raft leader's
// periodic work.
func (h *Hosting) Started() {
	h.starting.settledAt, h.urgent = h.facts.Now().Mono, true
	h.hosts.ScheduleDuties(0) // a founder who is alone receives no frame that would trigger them
}
