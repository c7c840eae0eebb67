package view

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// adminQuestionDelay is how long two other people have been in a group before its only admin is asked to name a
// second. A new chat has other questions.
const adminQuestionDelay = 24 * time.Hour

// suggestsAdmin reports whether to ask the user to name a second admin. A lost founder is never replaced.
func (f *Feed) suggestsAdmin(c *chat.Chat) bool {
	members := c.Facts().State().Members
	me := members[c.Facts().Self()]
	isFounder := me != nil && me.Role == demes.RoleFounder && c.Facts().Phase() == demes.PhaseLive
	if !isFounder || !f.prefs.loaded || f.prefs.stored.AdminAsked {
		return false
	}
	candidates, latest := map[demes.AccountID]bool{}, f.cfg.Now().Wall-adminQuestionDelay.Milliseconds()
	for d, m := range members {
		switch {
		case m.Role == demes.RoleAdmin:
			return false
		case m.Account == me.Account || m.SinceMs > latest:
		case !c.Roster().IsOut(d) && !f.cfg.Consent.IsBlocked(m.Account):
			candidates[m.Account] = true
		}
	}
	return len(candidates) >= 2
}
