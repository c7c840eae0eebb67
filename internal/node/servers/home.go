package servers

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// foundTimeout is how long founding a chat waits for its server. The request goes on after that.
const foundTimeout = 8 * time.Second

var valueAnswers = storekey.NewProfile("home servers", storekey.Setting, storekey.KeptOnRestore)

var errNoHome = demes.Problem(demes.CodeBadInput, "None of your chats has a server that takes further chats", "Ask whoever runs your server for a setup link.")

// answer is the user's decision whether new chats use a server. A yes holds only for the server of the chat in which
// the user has seen it.
type answer struct {
	Chat string
	Use  bool
}

// home is a server that takes the user's chats.
type home struct {
	demes.HomeServerView
	chat     demes.ChatID
	keeper   demes.DeviceID
	isOnline bool
	takesApp bool // the home chat uses its browser app
}

func (h *home) request() *request {
	return &request{Keeper: h.keeper, Origin: h.Origin, TakesApp: h.takesApp}
}

// isSuperseded reports whether a chat's successor is a home chat. A lost server cannot say that the home chat has moved.
func isSuperseded(s *summary.Chat, chats []*summary.Chat) bool {
	isNewHome := func(next *summary.Chat) bool {
		return next.ID.String() == s.Successor && slices.ContainsFunc(next.Members, summary.Member.IsHomeServer)
	}
	return s.Successor != "" && slices.ContainsFunc(chats, isNewHome)
}

// homesIn returns the servers of the home chats among some chats, without their titles and the user's answers.
func homesIn(chats []*summary.Chat) (all []*home) {
	for _, s := range chats {
		if isSuperseded(s, chats) {
			continue
		}
		for _, m := range s.Members {
			if m.IsHomeServer() {
				shown := demes.HomeServerView{ServerView: *m.Server, Chat: s.ID.String()}
				all = append(all, &home{HomeServerView: shown, chat: s.ID, keeper: m.Device, isOnline: m.IsOnline, takesApp: servesAppOf(s, m)})
			}
		}
	}
	return all
}

// servesAppOf reports whether a chat uses the browser app of a server.
func servesAppOf(s *summary.Chat, server summary.Member) bool {
	return s.WebApp == server.Server.Origin+"/"
}

// answers returns the user's answers by origin. They are not cached, because a restore replaces them.
func (rs *Requests) answers() map[string]answer {
	all := map[string]answer{}
	_ = profile.LoadJSON(rs.cfg.Values, valueAnswers, &all) // the user is asked again
	return all
}

// homes returns the servers of the user's home chats: those that are agreed to, the unanswered, and the declined.
func (rs *Requests) homes() []*home {
	all := homesIn(rs.cfg.Chats.Summaries())
	if len(all) == 0 {
		return nil
	}
	answers := rs.answers()
	for _, h := range all {
		if a, isAnswered := answers[h.Origin]; isAnswered && (!a.Use || a.Chat == h.Chat) {
			h.Use = &a.Use
		}
	}
	slices.SortStableFunc(all, func(a, b *home) int { return a.rank() - b.rank() })
	return all
}

func (h *home) rank() (rank int) {
	switch {
	case h.Use == nil:
		rank = 2
	case !*h.Use:
		rank = 4
	}
	if !h.isOnline { // a lost server may still be listed beside its replacement
		rank++
	}
	return rank
}

func (h *home) isAgreed() bool { return h.Use != nil && *h.Use }

// Home returns the server for the user's new chats, or nil if there is none.
func (rs *Requests) Home() *demes.HomeServerView {
	if all := rs.homes(); len(all) > 0 {
		all[0].Title = rs.cfg.Chats.Title(all[0].chat)
		return &all[0].HomeServerView
	}
	return nil
}

// Answer persists whether the user's new chats use the server of a home chat.
func (rs *Requests) Answer(id demes.ChatID, use bool) error {
	all := rs.homes()
	at := slices.IndexFunc(all, func(h *home) bool { return h.chat == id })
	if at < 0 {
		return demes.Problem(demes.CodeBadInput, "This chat has no server that takes further chats", "Ask whoever runs your server for a setup link.")
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	next := rs.answers()
	if use { // new chats have one server
		maps.DeleteFunc(next, func(_ string, a answer) bool { return a.Use })
	}
	next[all[at].Origin] = answer{Chat: id.String(), Use: use}
	return profile.SaveJSON(rs.cfg.Values, valueAnswers, next)
}

func (rs *Requests) requestToHome() (*request, error) {
	all := rs.homes()
	if len(all) == 0 {
		return nil, errNoHome
	}
	return all[0].request(), nil
}

// agreedHome returns the server to which the user has agreed, or nil.
func (rs *Requests) agreedHome() *home {
	if all := rs.homes(); len(all) > 0 && all[0].isAgreed() {
		return all[0]
	}
	return nil
}

// AddToNew adds the home server to a chat that the user has just founded, if the user has agreed. It returns the home
// chat then. It waits for a server that is online, so that the first invites name the chat's own mailbox.
func (rs *Requests) AddToNew(ctx context.Context, id demes.ChatID) (homeChat demes.ChatID, isAgreed bool, err error) {
	h := rs.agreedHome()
	if h == nil {
		return demes.ChatID{}, false, nil
	}
	return h.chat, true, rs.addToFounded(ctx, id, h.request(), h.isOnline)
}

// AddLike adds the server that another chat uses, if any, to a chat that the user has just founded. It waits like AddToNew.
func (rs *Requests) AddLike(ctx context.Context, id, otherID demes.ChatID) error {
	other, err := rs.cfg.Chats.Summary(ctx, otherID)
	if err != nil {
		return err
	}
	var server *summary.Member
	for _, m := range other.Members {
		if m.IsServerInUse() && (server == nil || m.IsOnline) { // a lost server may still be listed beside its replacement
			server = &m
		}
	}
	if server == nil {
		return nil
	}
	r := &request{Keeper: server.Device, Origin: server.Server.Origin, TakesApp: servesAppOf(other, *server)}
	return rs.addToFounded(ctx, id, r, server.IsOnline)
}

// addToFounded begins a request, and makes the first attempt if its server is online.
func (rs *Requests) addToFounded(ctx context.Context, id demes.ChatID, r *request, isOnline bool) error {
	r.isRunning = isOnline
	err := rs.begin(ctx, id, r)
	if err == nil && isOnline {
		ctx, cancel := context.WithTimeout(ctx, foundTimeout)
		defer cancel()
		_ = rs.run(ctx, id, r) // the chat shows a failure
	}
	return err
}

// followReplacement looks for chats whose mailbox is with the lost predecessor of a home server.
func (rs *Requests) followReplacement(ctx context.Context) {
	chats := rs.cfg.Chats.Summaries()
	for _, h := range slices.DeleteFunc(homesIn(chats), func(h *home) bool { return !h.isOnline }) {
		for _, s := range chats {
			key := [2]string{s.ID.String(), h.Keeper}
			if s.ID == h.chat || rs.followed[key] || !hadMailboxAtPredecessor(s, h) {
				continue
			}
			agreed := rs.agreedHome()
			if agreed == nil || agreed.Keeper != h.Keeper { // the user may still agree
				break
			}
			rs.followed[key] = true
			rs.follow(ctx, s.ID, agreed)
		}
	}
}

// hadMailboxAtPredecessor reports whether a chat lists a lost keeper at a server's origin, and has its mailbox there.
func hadMailboxAtPredecessor(s *summary.Chat, h *home) bool {
	lost := replacedBy(s, h.keeper, h.Origin)
	if joined := s.Find(h.keeper); joined != nil && joined.IsServerInUse() {
		return len(lost) > 0
	}
	return slices.ContainsFunc(lost, summary.Member.IsServerInUse)
}

// replacedBy returns a chat's offline keepers that had the origin of another.
func replacedBy(s *summary.Chat, keeper demes.DeviceID, origin string) (lost []summary.Member) {
	for _, m := range s.Members {
		hasOrigin := m.Server != nil && m.Server.Origin == origin
		isAnotherOffline := m.Device != keeper && !m.IsOnline
		if m.ReplacedBy == keeper || hasOrigin && isAnotherOffline {
			lost = append(lost, m)
		}
	}
	return lost
}

// follow asks a home server to join a chat in place of its predecessor.
func (rs *Requests) follow(ctx context.Context, id demes.ChatID, h *home) {
	r := h.request()
	r.TakesApp = false
	if rs.isAsking(id.String(), r.Keeper) || rs.checkMayAdd(ctx, id, r.Origin) != nil {
		return
	}
	if err := rs.begin(ctx, id, r); err != nil {
		rs.cfg.Log.Warn("a chat does not follow its server's replacement before the next start", "chat", id.Short(), "err", err)
	}
}

func (rs *Requests) isAsking(chat string, keeper demes.DeviceID) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return rs.all[chat] != nil && rs.all[chat].Keeper == keeper
}
