package join

import (
	"slices"
	"time"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// minRefusalRounds is how many consecutive rounds must end in a definitive refusal before a join fails: the
	// members may be about to settle (commit) the invite.
	minRefusalRounds = 2
	// partialRefusalTimeout is how long a join continues while some members refuse and others are unreachable. A
	// refusing member may have been offline when the invite was created, and learns of it within seconds of connecting
	// to another member.
	partialRefusalTimeout = time.Minute
	// maxWaitsLen limits, in bytes, the list of awaited members' names in a response.
	maxWaitsLen = 1024
)

// verdict classifies a member's response. Higher values mean more progress toward joining.
type verdict int

const (
	silent   verdict = iota // nobody answered
	outdated                // the members have to update first
	busy                    // the member had no capacity or no time for the request
	declined                // refused, as far as this member knows
	unready                 // the invite is not settled yet
	knocking                // somebody in the chat has to decide
	admitted                // the admission is not settled yet
	welcomed                // this device can enter
)

// answer is one member's response, or the best response of a round.
type answer struct {
	verdict verdict
	code    demes.Code   // of a refusal
	reason  wire.Refusal // of a refusal; empty: unknown
	out     bool         // of a refusal: the person has left or was removed
	waits   demes.Words  // names of those who have to be online before the admission settles
}

// parseAnswer classifies a member's response to a join request.
func parseAnswer(a *wire.JoinAnswer) answer {
	switch a.GetState() {
	case wire.JoinAnswer_WELCOME:
		return answer{verdict: welcomed}
	case wire.JoinAnswer_WAITING:
		if a.GetDetail() == wire.NotReady {
			return answer{verdict: unready}
		}
		return answer{verdict: admitted, waits: awaitedIn(a)}
	case wire.JoinAnswer_KNOCKING:
		return answer{verdict: knocking}
	case wire.JoinAnswer_REFUSED:
		if code := demes.Code(a.GetCode()); code != demes.CodeTooMany {
			return answer{verdict: declined, code: code, reason: wire.Refusal(a.GetDetail()), out: a.GetOut()}
		}
		return answer{verdict: busy}
	}
	return answer{}
}

// awaitedIn returns the members for whom an answer says to wait, or "" if their names are not usable.
func awaitedIn(a *wire.JoinAnswer) demes.Words {
	listed := session.Absent{Names: a.GetAwaited(), Needed: int(a.GetNeeded())}
	if sanitizeNames(listed.String()) == "" {
		return ""
	}
	return listed.Words()
}

// asValue returns names as a text that is not translated.
func asValue(names string) demes.Words {
	if names == "" {
		return ""
	}
	return demes.Wordsf("%s", names)
}

// setWaits sets whom a join waits for.
func setWaits(v *demes.JoinView, names demes.Words) {
	v.Waits = names.String()
	v.CodedWaits = names
}

// sanitizeNames returns detail, a peer-supplied list of member names, or "" if it is too long or not valid UTF-8.
// In a join response, the list tells the user which members to wait for.
func sanitizeNames(detail string) string {
	if len(detail) > maxWaitsLen || !utf8.ValidString(detail) {
		return ""
	}
	return detail
}

// responseTracker accumulates the responses to a join and decides when the join is refused or the chat is
// unreachable.
type responseTracker struct {
	timeout             time.Duration           // how long to wait for a first response
	answeredAt          time.Time               // time of the last response, or of the start
	refused             map[demes.DeviceID]bool // members that refused in this round
	out                 bool                    // a refusal said that the user has left or was removed
	positive            map[demes.DeviceID]bool // members that have ever responded with something better than a refusal
	refusalRounds       int                     // consecutive rounds that ended in a definitive refusal
	partialRefusalSince time.Time               // start of the current run of non-definitive refusals; zero if there is none
	best                answer                  // the latest round result that was better than a refusal
}

func newResponseTracker(now time.Time) *responseTracker {
	return &responseTracker{timeout: ReachTimeout, answeredAt: now, refused: map[demes.DeviceID]bool{}, positive: map[demes.DeviceID]bool{}}
}

// record remembers whether a member refused the join request or responded positively. Other responses are ignored.
func (m *responseTracker) record(from demes.DeviceID, said answer) {
	switch {
	case said.verdict == declined:
		m.refused[from], m.out = true, m.out || said.out
	case said.verdict > declined:
		m.positive[from] = true
	}
}

// decide reports whether a join attempt has been definitely refused, or has timed out without any response. It is
// called after each round of requests, with the round's most favourable response.
//
// One refusal is not enough, because a member that was offline may not know the invite.
func (m *responseTracker) decide(now time.Time, best answer, targets []wire.Target) (refused, unreachable bool) {
	if best.verdict == silent {
		return false, len(m.positive) == 0 && now.Sub(m.answeredAt) > m.timeout
	}
	m.answeredAt = now
	if best.verdict == busy {
		return false, false // a busy response does not reset the refusal count
	}
	if best.verdict > declined {
		m.best = best
	}
	if best.verdict != declined {
		m.refusalRounds, m.partialRefusalSince = 0, time.Time{}
		return false, false
	}
	// A refusal is definite if all members refuse, if a member refuses after first responding positively, or if the
	// user has left or been removed from the chat.
	all, one := true, m.out
	for _, target := range targets {
		device := wire.Device(target.Device)
		all = all && m.refused[device]
		one = one || m.refused[device] && m.positive[device]
	}
	if all || one {
		m.refusalRounds++
		return m.refusalRounds >= minRefusalRounds, false
	}
	m.refusalRounds = 0
	if m.partialRefusalSince.IsZero() {
		m.partialRefusalSince = now
	}
	return len(m.positive) == 0 && now.Sub(m.partialRefusalSince) > partialRefusalTimeout, false
}

// status returns the state that the UI shows for a pending join attempt, and the reason for any delay. best is the
// most favourable response in the last round of requests.
func (m *responseTracker) status(best answer) (state demes.JoinState, why *demes.ProblemView) {
	state = map[verdict]demes.JoinState{knocking: demes.JoinKnocking, admitted: demes.JoinWaiting}[m.best.verdict]
	if state == "" {
		state = demes.JoinConnecting
	}
	problem := func(code demes.Code, title, detail demes.Words) *demes.ProblemView {
		return demes.ProblemOf(code, title, detail).View()
	}
	switch {
	case best.verdict == silent && m.best.verdict == admitted && m.best.waits != "":
		return state, problem(demes.CodeUnreachable, "No member who can let you in is online", demes.Wordsf("You were let in, and will join as soon as enough members are online. Waiting for %s.", m.best.waits))
	case best.verdict == silent && len(m.positive) > 0:
		return state, problem(demes.CodeUnreachable, "No member who can let you in is online", "You will join as soon as one of them is back.")
	case best.verdict == silent:
		return state, problem(demes.CodeUnreachable, "No member has answered yet", "Still trying. One member who is online is enough.")
	case best.verdict == outdated:
		return state, problem(demes.CodeUnreachable, "The members of this chat have to update DeMes", "Their version is too old for yours. You will join when most of them have updated.")
	case best.verdict == busy && m.refusalRounds == 0 && m.partialRefusalSince.IsZero():
		return state, problem(demes.CodeTooMany, "The members are busy right now", "Many people may be joining, or another link was just refused. Trying again in a moment.")
	case best.verdict == declined || best.verdict == busy:
		return state, problem(demes.CodeRefused, "Not let in yet", "The member who answered does not accept this invite link: it is very new, or no longer works. Trying to reach the others.")
	case best.verdict == unready:
		return state, problem(demes.CodeUnreachable, "The invite link is not ready yet", "It works as soon as more members are online.")
	}
	return state, nil
}

// unansweredProblem returns the user-facing notice that no member is reachable and the join is still being
// retried. people names the awaited members, and may be empty.
func unansweredProblem(people demes.Words) *demes.ProblemView {
	detail := demes.Words("You will join as soon as a member is online.")
	if people != "" {
		detail = demes.Wordsf("Waiting for %s. ", people) + detail
	}
	return demes.ProblemOf(demes.CodeUnreachable, "No member of this chat can be reached", detail+" If one is online now, try another Wi-Fi.").View()
}

// isMemberUnreachable reports whether nobody answered the last round although a member is online, whose network cannot
// connect to this one.
func (j *join) isMemberUnreachable(best answer) bool {
	return best.verdict == silent && slices.ContainsFunc(j.currentContacts(), func(c *wire.Contact) bool {
		return j.joins.cfg.Network.IsUnreachable(wire.Device(c.GetDevice()))
	})
}

// unreachableProblem returns the user-facing notice that the networks cannot connect. hasMailbox is whether the join
// knows a mailbox of the chat.
func (j *join) unreachableProblem(hasMailbox bool) *demes.ProblemView {
	detail := "Try another Wi-Fi."
	switch {
	case hasMailbox && !j.joins.cfg.Mail.MayUse(j.relays):
		detail = "Try another Wi-Fi, or allow mailboxes in the network settings."
	case !hasMailbox && !j.returns:
		detail = "Try another Wi-Fi, or ask whoever invited you to turn on the chat's mailbox and send a new link."
	}
	return demes.Problem(demes.CodeUnreachable, "A member is online, but your networks cannot connect", detail).View()
}

// refusalError returns the user-facing error that explains a member's refusal of the join.
func (j *join) refusalError(said answer) error {
	code := said.code
	switch {
	case code == demes.CodeChatFull:
		return demes.ProblemOf(demes.CodeChatFull, "The chat is full",
			demes.Wordsf("A chat has at most %d devices, and %d of one person.", ledger.MaxMembers, ledger.MaxDevices))
	case code == demes.CodeNeedsUpdate:
		return demes.Problem(code, "Update DeMes to join this chat", "Its members use a newer version. The same link works after the update.")
	case j.returns:
		return demes.Problem(demes.CodeRefused, "This device cannot join the chat",
			"You are no longer a member, or this device was revoked. Ask a member for an invite link.")
	case said.out:
		return demes.Problem(demes.CodeRefused, "You have left this chat since you opened the link here", "To come back, open an invite link again.")
	case j.link == nil:
		return demes.Problem(demes.CodeRefused, "Your request was declined",
			"A member can still send you an invite link.")
	case said.reason == wire.RefusalDeclined:
		return demes.Problem(demes.CodeRefused, "Your request was declined", "An admin of the group did not let you in.")
	case said.reason == wire.RefusalExpired, j.joins.cfg.Now().Wall > j.link.GetNotAfterMs():
		return demes.ProblemOf(demes.CodeInviteExpired, "This invite link has expired",
			demes.Wordsf("It was valid until %s. Ask for a new link.", timeValue(j.link.GetNotAfterMs())))
	}
	return demes.ProblemOf(demes.CodeRefused, "This invite link no longer works", describeRefusal(said.reason)+" Ask for a new link.")
}

// describeRefusal says why an invite has ended.
func describeRefusal(reason wire.Refusal) demes.Words {
	switch reason {
	case wire.RefusalCancelled:
		return "It was cancelled."
	case wire.RefusalUsedUp:
		return "It was used as often as it allows."
	case wire.RefusalMakerGone:
		return "The device that made it is no longer in the chat."
	case wire.RefusalAdminsOnly:
		return "Only admins may invite to this chat now."
	}
	return "The members who answered do not accept it."
}

// timeoutError returns the user-facing error for a join that reached its deadline without being admitted or
// refused.
func (j *join) timeoutError() error {
	if j.link == nil {
		return demes.Problem(demes.CodeUnreachable, "Nobody has let you in for a day", "Ask a member for an invite link.")
	}
	if j.offered && len(j.responses.positive) == 0 {
		return demes.Problem(demes.CodeUnreachable, "No member of this chat can be reached", "Ask a member for an invite link.")
	}
	return demes.Problem(demes.CodeInviteExpired, expiredTitle, expiredDetail)
}

const expiredTitle, expiredDetail = "The invite link expired before you could join", "Ask for a new one."
