package view

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Build computes, caches and returns the chat's state as the UI shows it. It adds data from outside the chat, such
// as verified and blocked accounts, last-seen times and unread counts. If the user's preferences for the chat have
// changed, it also sends them to the UI.
func (f *Feed) Build(c *chat.Chat) demes.ChatView {
	v := c.View()
	f.premature.Store(f.IsPremature(&v))
	if f.problem != nil {
		v.Problem = f.problem
	}
	v.EpochCode = f.epochCodeOf(c)
	f.addInvited(c, &v)
	v.Notes = c.IsNotes()
	v.ServerRequest = f.cfg.ServerRequest(f.id)
	if v.ServerRequest != nil && v.ServerRequest.Problem == nil { // the user has answered already
		v.ServerOffer = nil
	}
	if v.Title == "" { // the chat has no other members
		v.Title = cmp.Or(demes.NamesTitle(v.Invited), c.FormerTitle(), c.GuestTitle()) // a backup has invites, but no offers
	}
	if v.Title == "" {
		v.Title, v.Empty = demes.EmptyTitle, true
	}
	f.cfg.Verified.Annotate(&v)
	f.addConsent(c, &v)
	f.addSuccessor(c, &v)
	f.all.lastSeen.observe(f.cfg.Now(), c, &v)
	f.addPaths(&v)
	f.addDrops(&v)
	v.Receipts = c.Receipts().Audience(c.Facts().Self()).Runs()
	v.PendingReceipts = c.Receipts().PendingRuns()
	var err error
	v.Gaps, err = f.messages.gaps(c)
	if err != nil {
		f.handleReadError(&v, err)
	}
	if changed, err := f.prefs.addToView(c, &v); err != nil {
		f.handleReadError(&v, err)
	} else if changed {
		f.send(c, demes.LiveEvent{Type: eventPrefs, Detail: v.Desk})
	}
	v.SuggestsAdmin = !IsTroubled(&v) && f.suggestsAdmin(c)
	f.addStatus(c, &v)
	f.shown.stale = true
	f.SetLast(v)
	f.built(c)
	return v
}

// addDrops marks the servers that have dropped the chat. One may still be linked for another chat.
func (f *Feed) addDrops(v *demes.ChatView) {
	for i, m := range v.Members {
		if m.Server == nil {
			continue
		}
		keeper, _ := demes.ParseDeviceID(m.Device) // the chat wrote it
		if f.cfg.HasDropped(f.id, keeper) {
			dropped := *m.Server
			dropped.Dropped = true
			v.Members[i].Server = &dropped
		}
	}
}

// SetLast caches v as the chat's latest UI state. It is also used to supply a UI state for a chat that failed to
// open.
func (f *Feed) SetLast(v demes.ChatView) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last = v
}

// Last returns the chat's most recently cached UI state. It is safe for concurrent use.
func (f *Feed) Last() demes.ChatView {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.last
}

// SetProblem sets the storage error that the UI shows for this chat from the next refresh on; nil clears it.
func (f *Feed) SetProblem(why *demes.ProblemView) { f.problem = why }

// Stop notifies the UI that the chat has stopped running. It republishes the chat's cached state, with why as the
// error.
func (f *Feed) Stop(why *demes.ProblemView) {
	v := f.Last()
	v.Problem = why
	f.SetLast(v)
	f.publish(demes.LiveEvent{Type: string(session.NoticeMembers), Detail: v})
}

// addConsent marks in v which members the user has blocked. It also sets whether the whole chat is blocked, or is
// an invitation that the user has yet to accept.
func (f *Feed) addConsent(c *chat.Chat, v *demes.ChatView) {
	for i := range v.Members {
		account, _ := demes.ParseAccountID(v.Members[i].Account) // the chat wrote it
		v.Members[i].Blocked = f.cfg.Consent.IsBlocked(account)
	}
	isRestored := v.Problem != nil && v.Problem.Code == demes.CodeRestored
	isIn := v.Phase == demes.PhaseLive || v.Phase == demes.PhaseLobby
	if !isIn && !isRestored {
		return
	}
	v.Blocked = c.Roster().IsBlocked()
	if !v.Blocked {
		v.Request = f.cfg.Consent.RequestedBy(f.id)
		if by, is := c.Roster().NeedsConsent(); is {
			v.Request = &demes.PersonView{Account: c.Roster().PersonOf(by).String(), Name: c.Roster().PersonName(by)}
		}
	}
}

// addPaths sets in v whether each connected member is reached directly or through a relay, and which other
// members cannot be reached.
func (f *Feed) addPaths(v *demes.ChatView) {
	names := make(map[string]string, len(v.Members))
	for _, m := range v.Members {
		names[m.Device] = m.Name
	}
	for i := range v.Members {
		m := &v.Members[i]
		d, err := demes.ParseDeviceID(m.Device)
		if err != nil || d == f.cfg.Me.Device {
			continue
		}
		if !f.cfg.IsUp(d) {
			m.Unreachable = !m.Online && f.cfg.IsUnreachable(d)
			continue
		}
		path := demes.PathDirect
		if relay, relayed := f.cfg.Path(d); relayed {
			path = demes.PathRelayed
			m.Through = names[relay.String()]
		}
		m.Path = &path
	}
}

// IsTroubled reports whether a chat has a problem, or goes on without this device.
func IsTroubled(v *demes.ChatView) bool {
	return v.Problem != nil || v.Apart != nil && v.Apart.Step == demes.ApartAskInvite
}
