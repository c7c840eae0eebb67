package council

// Waits after a complaint, in ms.
const (
	// complaintLife is how long a complaint counts. A voter repeats it while it has a
	// reason.
	complaintLife = 3000
	// banTime is how long a host gets no vote here after a majority has complained
	// about it.
	banTime = 600_000
	// forgiveAfter is how long the others have to elect another host. Then the ban
	// ends.
	forgiveAfter = 10_000
)

// complain begins or renews this device's complaint about the host.
func (e *election) complain() {
	if e.clock.now >= e.complainsUntil-complaintLife/2 {
		e.complainsUntil = e.clock.now + complaintLife
		e.tellVoters(false)
	}
	e.watch()
}

// complaining reports whether this device wants another host.
func (e *election) complaining() bool { return e.clock.now < e.complainsUntil }

// banned reports whether a device may not host, because a majority has complained about it.
func (e *election) banned(id uint64) bool { return e.clock.now < e.bannedUntil[id] }

// deposed reports whether a majority of the voters wants another host, this device
// among them, and bans the present one.
func (e *election) deposed() bool {
	lead := e.replica.view.lead
	if !e.complaining() || lead == 0 || !e.replica.majority(e.suspects) {
		return false
	}
	e.bannedUntil[lead] = e.clock.now + banTime
	return true
}

// forgive ends the ban of the last host if nobody else was elected in time. It may be
// the only one with all acknowledged entries.
func (e *election) forgive() {
	if e.clock.now >= e.suspectedAt+forgiveAfter {
		delete(e.bannedUntil, e.lastLead)
	}
}
