package runner

import (
	"errors"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
)

// goneAfter is how long a device has not been seen when users are no longer sent to its owner.
const goneAfter = 30 * 24 * time.Hour

// adviseOnRole adapts the advice of a feature.RoleError to whether a holder of the role still comes. It returns any
// other error unchanged. It uses only what the member list shows.
func (r *Runner) adviseOnRole(err error) error {
	refusal, needsRole := errors.AsType[*feature.RoleError](err)
	if !needsRole {
		return err
	}
	v := r.Feed.Last()
	holders := slices.DeleteFunc(slices.Clone(v.Members), func(m demes.MemberView) bool {
		hasRole := m.Role == demes.RoleFounder || m.Role == refusal.Role
		return !hasRole || isGone(m, v.Mailbox, time.UnixMilli(r.cfg.Now().Wall))
	})
	why := refusal.Problem
	switch {
	case len(holders) == 0:
		return demes.ProblemOf(why.Code, why.TitleWords(), "Nobody who may do this has been here for a month. If they are gone for good, start a new group with the others.")
	case !slices.ContainsFunc(holders, func(m demes.MemberView) bool { return m.Online }):
		return demes.ProblemOf(why.Code, why.TitleWords(), why.DetailWords()+" If they are gone for good, start a new group with the others.")
	}
	return why
}

// isGone reports whether a device has neither been connected nor used the mailbox for a month.
func isGone(m demes.MemberView, hasMailbox bool, now time.Time) bool {
	switch {
	case m.Online || m.ByMail:
		return false
	case m.LastSeen == nil:
		return m.LongAway
	}
	readsMail := hasMailbox && !m.NoMailbox
	return !readsMail && now.Sub(*m.LastSeen) > goneAfter
}
