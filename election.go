package demes

import "time"

// HostCause says why a chat has elected a host. Later releases may add causes.
type HostCause string

// The causes of an election (spec/log.md#causes).
const (
	CauseStarted   HostCause = "started"   // the founder started the chat
	CauseLost      HostCause = "lost"      // the previous host stopped responding
	CauseDeparted  HostCause = "departed"  // it shut down, or is out of the chat
	CauseOutranked HostCause = "outranked" // the new host is clearly better connected
	CauseRequested HostCause = "requested" // a member asked for the handover
	CauseResting   HostCause = "resting"   // the previous host sleeps, or is a phone or a browser
	CauseContinued HostCause = "continued" // the chat continues without missing devices
	CauseUnknown   HostCause = "unknown"   // another release gave no cause that this one knows
)

// HostMerit says how a new host ranks by its connections.
type HostMerit string

// The merits of a host. Only the start of a chat has the last two.
const (
	MeritBest    HostMerit = "best"    // first in the succession, apart from a previous host that cannot go on
	MeritClose   HostMerit = "close"   // the first is not better by enough for a handover
	MeritInterim HostMerit = "interim" // the first takes over if a second measurement confirms its lead
)

// HostChangeView is the result of one election. It follows from the settled log.
type HostChangeView struct {
	ID            string    `json:"id"`
	At            time.Time `json:"at"`             // by the new host's clock, or the log's if that is later
	AfterPosition uint64    `json:"after_position"` // of the last message before it; 0: there is none
	Host          Peer      `json:"host"`
	Previous      *Peer     `json:"previous,omitempty" doc:"Missing if the chat was started or continued."`
	Cause         HostCause `json:"cause" doc:"Why there was an election. Later releases may add causes."`
	Merit         HostMerit `json:"merit,omitempty" doc:"best: the best connected of those who could host. close: nobody is clearly better. interim: somebody seems to be, and may take over soon."`
	ScoreMs       *float64  `json:"score_ms,omitempty" doc:"The sum of the host's one-way delays to all members at that time."`

	TimeHidden bool `json:"time_hidden,omitempty" doc:"One of the two hides when they were last seen, so show no time. After a minute, at and after_position are zero."`
}

// Election returns the election that the present host has won. ok is false if this device knows of none.
func (c ChatView) Election() (change HostChangeView, ok bool) {
	last := len(c.HostChanges) - 1
	if last < 0 || c.Host == nil || c.HostChanges[last].Host.Device != c.Host.Device {
		return change, false
	}
	return c.HostChanges[last], true
}

// AwaitsQuorum reports whether a started chat can order nothing until members in WaitingFor are online.
func (c ChatView) AwaitsQuorum() bool {
	needsHost := c.Phase == PhaseLive && !c.DecidesByMail
	return needsHost && c.Host == nil && c.WaitingCount > 0
}
