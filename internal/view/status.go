package view

import (
	"reflect"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// maxLacking is how many people a status names. In a large group, somebody is always away.
const maxLacking = 3

// restingCauses are the causes with which this device's messages have got as far as it can take them.
var restingCauses = []demes.StatusCause{demes.StatusInvited, demes.StatusMailed, demes.StatusStored}

// situation has the facts from which a chat's status follows.
type situation struct {
	*demes.ChatView
	backlog
	settings         demes.NetworkSettings
	hasPendingInvite bool
	hasMessage       bool
	isMailboxUnread  bool // the members have not heard of it
	isMoving         bool // see Config.IsMoving
	offers           Offers
}

// statusRule is a row of the table of statuses.
type statusRule struct {
	applies bool
	cause   demes.StatusCause
	action  demes.StatusAction
	warns   bool
}

// rules returns the table of statuses. The first that applies is shown, so whatever needs DeMes to stay open precedes
// whatever lets the user close it.
func (s situation) rules() []statusRule {
	const none, delivery, goOn = "", demes.ActionDelivery, demes.ActionContinue
	usesMail, isAlone := s.usesMail(), !s.hasOther(func(m demes.MemberView) bool { return m.Online })
	awaitsVoters := s.Mode == demes.ModeProvisional && s.WaitingCount > 0 && !s.Notes
	isChanging := awaitsVoters && (s.MembersChanging || len(s.Joining) > 0)
	isStranded := s.isUnsent && isAlone
	isUnasked := !s.settings.MailboxesAsked && !s.settings.MailboxesFixed
	lacksUpdate := s.hasOther(func(m demes.MemberView) bool { return m.Incompatible && !m.Revoked && !m.Leaving })
	voterLacksUpdate := s.hasOther(func(m demes.MemberView) bool { return m.Council && m.Incompatible })
	isInviting := usesMail && s.hasMessage && s.offers.IsPosting
	return []statusRule{
		{s.isBeingRemoved(), demes.StatusRemoved, none, true},
		{s.isHostStalled(), demes.StatusStalled, goOn, true},
		{s.Keys.State == demes.KeysLost && len(s.CanContinue) > 0, demes.StatusNoKeys, goOn, true},
		{s.awaitsOnlyInvited() && !isInviting, demes.StatusInvited, none, false},
		{s.isUnsent && s.offers.HasUnmailable && len(s.Members) == 1, demes.StatusUnsent, delivery, false},
		{usesMail && s.isUnsent && s.AwaitsMember, demes.StatusAwaitsMember, none, false},
		{usesMail && isStranded && s.isMailboxUnread, demes.StatusUnsent, none, false},
		{usesMail && (isStranded || s.files[demes.WaitsForPosting]) || isInviting && s.isOnlyPerson(), demes.StatusPosting, none, false},
		{usesMail && (s.isUnsent || s.Unposted) || isInviting, demes.StatusPartlyPosted, none, false},
		{s.OffersContinue, demes.StatusOverdue, goOn, false},
		{awaitsVoters && voterLacksUpdate || isStranded && lacksUpdate, demes.StatusIncompatible, none, isStranded},
		{s.isSomebodyCutOff(), demes.StatusUnreachable, delivery, isStranded},
		{isStranded && !s.Notes, demes.StatusUnsent, delivery, false},
		{s.isOverdue && !s.Notes, demes.StatusPosting, none, false},
		{s.Mailbox && !usesMail && isUnasked, demes.StatusConsent, delivery, false},
		{s.files[demes.WaitsForLater], demes.StatusFilesLater, none, false},
		{s.files[demes.WaitsForTomorrow], demes.StatusFilesTomorrow, none, false},
		{s.Behind == demes.BehindKnown, demes.StatusBehind, none, false},
		{usesMail && s.isMailed && !s.isUploading, demes.StatusMailed, none, false},
		{s.isAtKeeper && !s.isUploading && !s.hasOther(isOnlineMember), demes.StatusStored, none, false},
		{s.Behind == demes.BehindPossible, demes.StatusBehind, none, false},
		{isChanging && s.isBrowserWithOneVoter(), demes.StatusChange, goOn, false},
		{isChanging, demes.StatusChange, none, false},
		{awaitsVoters && slices.ContainsFunc(s.Knocks, isUninvited), demes.StatusKnocks, none, false},
		{awaitsVoters && s.hasPendingInvite, demes.StatusInvite, none, false},
		{lacksUpdate, demes.StatusIncompatible, none, false},
		{s.lacksOnlyAFewOffline(), demes.StatusPartlyDelivered, none, false},
	}
}

// isUninvited is false for a guest of the lasting link, who waits for an admin's decision and not yet for the voters.
func isUninvited(k demes.KnockView) bool { return !k.ByLink }

// status returns nil if the chat has nothing to tell.
func (s situation) status() *demes.StatusView {
	isOpen := s.Phase == demes.PhaseLive && s.Request == nil && !s.Blocked
	if !isOpen || len(s.Members)+len(s.Invited) < 2 || s.hasInstruction() {
		return nil
	}
	for _, rule := range s.rules() {
		if !rule.applies {
			continue
		}
		status := &demes.StatusView{Cause: rule.cause, Action: rule.action, Warning: rule.warns}
		if rule.cause == demes.StatusPartlyDelivered {
			status.Lacking = s.lacking
		}
		status.ComeBack = rule.cause == demes.StatusInvited && s.offers.NeedsAuthor
		mustStayOpen := s.holdsFile() || s.isMoving
		status.CanClose = slices.Contains(restingCauses, rule.cause) && !status.ComeBack && !mustStayOpen
		status.Expires = rule.cause == demes.StatusUnsent && s.isExpiring
		return status
	}
	return nil
}

// addStatus sets the status in an otherwise complete view.
func (f *Feed) addStatus(c *chat.Chat, v *demes.ChatView) {
	if c.Facts().IsKeeper() || v.Phase != demes.PhaseLive {
		return
	}
	v.Status = situation{
		ChatView: v, backlog: f.readBacklog(c, v), settings: f.cfg.MailSettings(),
		hasPendingInvite: slices.ContainsFunc(c.Facts().Pending().Logs[c.Facts().Self()], invitesPerson),
		hasMessage:       len(v.Invited) > 0 && c.HasMessage(), offers: f.cfg.Offers(f.id),
		isMailboxUnread: !c.Mailbox().Boxes().IsOn() || c.Mailbox().Boxes().IsUnannounced(), isMoving: f.cfg.IsMoving(),
	}.status()
	if !reflect.DeepEqual(v.Status, f.Last().Status) {
		f.pending.members = true
		f.scheduleUpdate()
	}
}

// invitesPerson reports whether an event is an invite, and not one for a server.
func invitesPerson(e *demes.Event) bool {
	invite := &wire.Invite{}
	return e.Kind == demes.KindInvite && wire.Unmarshal(e.Payload, invite) == nil && !invite.GetKeeper()
}

// awaitsOnlyInvited reports whether the user's messages can get no further until somebody follows an invitation.
func (s situation) awaitsOnlyInvited() bool {
	waits := s.isUnsent || s.isMailed || s.isAtKeeper
	hasReaders := len(s.offers.Prepared) > 0 || slices.ContainsFunc(s.Members, func(m demes.MemberView) bool { return m.Device != s.Me })
	isPosting := hasReaders && (s.isUnsent || s.Unposted || s.isFileLeaving())
	return s.InvitedByMail && s.isOnlyPerson() && waits && !isPosting
}

func (s situation) isOnlyPerson() bool {
	own := s.self().Account
	return !s.hasOther(func(m demes.MemberView) bool { return !m.Keeper && m.Account != own })
}

// lacksOnlyAFewOffline reports whether those who lack the last message are worth naming.
func (s situation) lacksOnlyAFewOffline() bool {
	isOnline := func(p demes.PersonView) bool {
		return s.hasOther(func(m demes.MemberView) bool { return m.Account == p.Account && m.Online })
	}
	return len(s.lacking) > 0 && len(s.lacking) <= maxLacking && !slices.ContainsFunc(s.lacking, isOnline)
}

// hasInstruction reports whether the chat shows better advice than to wait. An invite that it asks for may wait, though.
func (s situation) hasInstruction() bool {
	if s.Problem != nil && (s.Problem.Code == demes.CodeStaleCopy || s.Problem.Code == demes.CodeNeedsUpdate) {
		return true
	}
	return s.Apart != nil && (s.Apart.Step != demes.ApartInvite || !s.hasPendingInvite)
}

func (s situation) usesMail() bool {
	mayUseOwn := s.OwnMailbox && !s.settings.MailboxesFixed
	return s.Mailbox && (s.settings.Mailboxes || mayUseOwn)
}

func (s situation) hasOther(is func(demes.MemberView) bool) bool {
	return slices.ContainsFunc(s.Members, func(m demes.MemberView) bool { return m.Device != s.Me && is(m) })
}

func isOnlineMember(m demes.MemberView) bool { return m.Online && !m.Keeper }

func (s situation) self() demes.MemberView {
	if at := slices.IndexFunc(s.Members, func(m demes.MemberView) bool { return m.Device == s.Me }); at >= 0 {
		return s.Members[at]
	}
	return demes.MemberView{}
}

func (s situation) isBeingRemoved() bool {
	own := s.self().Account
	return slices.ContainsFunc(s.Removing, func(p demes.PersonView) bool { return p.Account == own })
}

func (s situation) isHostStalled() bool {
	return s.Host != nil && slices.ContainsFunc(s.CanContinue, func(p demes.Peer) bool { return p.Device == s.Host.Device })
}

// isBrowserWithOneVoter reports whether one lost phone may be all that the chat waits for.
func (s situation) isBrowserWithOneVoter() bool {
	voters := 0
	for _, m := range s.Members {
		if m.Council {
			voters++
		}
	}
	return voters == 1 && s.self().Browser
}

// isSomebodyCutOff reports whether a person's network cannot connect to this one, and the mailbox does not help.
func (s situation) isSomebodyCutOff() bool {
	isHere := map[string]bool{}
	for _, m := range s.Members {
		isHere[m.Account] = isHere[m.Account] || isOnlineMember(m)
	}
	return s.hasOther(func(m demes.MemberView) bool {
		isOut := m.Keeper || m.Revoked || m.Leaving
		getsMail := s.usesMail() && m.ByMail && !m.NoMailbox
		isServed := getsMail || isHere[m.Account]
		return m.Unreachable && !isOut && !isServed
	})
}
