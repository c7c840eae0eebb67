package servers

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// requestTTL is how long a request is retried.
	requestTTL = 30 * 24 * time.Hour
	// offerTimeout is how long an attempt waits for the offer of a server that has joined.
	offerTimeout = 10 * time.Second
	// recentAge is for how long others wait for a request.
	recentAge = 30 * time.Second
	// maxAttempts limits the concurrent attempts in the background.
	maxAttempts = 4
)

var (
	valueRequests = storekey.NewProfile("server requests", storekey.OfDevice, storekey.KeptOnRestore)
	retryBackoff  = timing.Backoff[time.Duration]{Min: 2 * time.Second, Max: time.Minute}
)

var (
	errUnreachable = demes.Problem(demes.CodeUnreachable, "The server does not answer", "Check your connection. To find another cause, run demes node doctor on the server.")
	errLinkSpent   = demes.Problem(demes.CodeRefused, "This setup link is used or has expired", "To get a new one, run demes node setup-link on the server.")
	errNotItsOwn   = demes.Problem(demes.CodeRefused, "The server takes no chats from you", "Ask whoever runs it for a setup link.")
	errFull        = demes.Problem(demes.CodeChatFull, "The server takes no more chats", "Remove it from a chat that you no longer need, or ask whoever runs it.")
	errOtherOrigin = demes.Problem(demes.CodeNotAllowed, "Only admins can move this chat to another address", "Start the new server with the name of the lost one.")
	errStartedAnew = demes.Problem(demes.CodeNotAllowed, "This group has started anew", "Use the setup link for the new group.")
	errNotAtOrigin = demes.Problem(demes.CodeUnreachable, "The server's name does not lead to it", "To find the cause, run demes node doctor on the server.")
	errOutdated    = demes.Problem(demes.CodeRefused, "The server's answer cannot be read", "Update DeMes here and on the server.")
)

// Chats gives Requests access to the member's chats.
type Chats interface {
	// Summaries returns the last summaries of the chats that the user is in, oldest first.
	Summaries() []*summary.Chat
	// Summary returns a current one. It is empty after an error.
	Summary(ctx context.Context, id demes.ChatID) (*summary.Chat, error)
	// Title returns the title that the user sees.
	Title(demes.ChatID) string
	// CheckMayChoose returns an error unless the user may choose a chat's server.
	CheckMayChoose(ctx context.Context, id demes.ChatID) error
	// KeeperLink returns a keeper's link: the old one if that is still open.
	KeeperLink(ctx context.Context, id demes.ChatID, old string) (string, error)
	CancelUnused(ctx context.Context, id demes.ChatID, link string)
	RemoveMember(ctx context.Context, id demes.ChatID, device demes.DeviceID) error
	// Use moves a chat's mailbox to a keeper, and with takesApp also its address of the browser app.
	Use(ctx context.Context, id demes.ChatID, keeper demes.DeviceID, takesApp bool) error
	// Locate returns a chat's tag, and the addresses that its log has for a keeper.
	Locate(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) (tag string, addresses []string, err error)
	// Ask sends a request of the join protocol.
	Ask(ctx context.Context, to wire.Target, request []byte) ([]byte, error)
	// Show refreshes a chat in the UI.
	Show(ctx context.Context, id demes.ChatID)
}

// Config holds the dependencies of Requests.
type Config struct {
	Values profile.Values
	Chats  Chats
	Now    func() demes.Now
	Log    *slog.Logger
}

// request is stored as JSON under its field names.
type request struct {
	Keeper    demes.DeviceID
	Origin    string
	Addresses []string `json:",omitempty"` // none: the server shares a chat with this device
	Setup     []byte   `json:",omitempty"` // the secret of a setup link
	TakesApp  bool
	Since     int64  // Unix ms
	Link      string // for the keeper

	Problem *demes.ProblemView `json:",omitempty"` // why it has failed; it then stays until the user dismisses it

	isRunning bool
	delay     time.Duration
	retryAt   int64 // Mono ms
}

// Requests asks servers to join this member's chats, also after a restart. It is safe for concurrent use.
type Requests struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu  sync.Mutex
	all map[string]*request // by chat

	followed map[[2]string]bool // the chats and keepers that followReplacement has handled; only Review uses it
}

// OpenRequests loads the open requests.
func OpenRequests(cfg Config) *Requests {
	rs := &Requests{cfg: cfg, all: map[string]*request{}, followed: map[[2]string]bool{}}
	rs.ctx, rs.cancel = context.WithCancel(context.Background())
	err := profile.LoadJSON(cfg.Values, valueRequests, &rs.all)
	if err != nil {
		cfg.Log.Error("the requests to servers cannot be read", "err", err)
	}
	return rs
}

// Close ends the attempts that Review has started.
func (rs *Requests) Close() {
	rs.cancel()
	rs.work.Wait()
}

// CheckLink asks the server of a pasted setup link whether that still works, and does not use it up.
func (rs *Requests) CheckLink(ctx context.Context, text string) (demes.ServerView, error) {
	_, server, err := rs.readLink(ctx, text)
	return server, err
}

func (rs *Requests) readLink(ctx context.Context, text string) (*request, demes.ServerView, error) {
	link, err := pasted.SetupLink(text)
	if err != nil {
		return nil, demes.ServerView{}, err
	}
	r := &request{Keeper: wire.Device(link.GetDevice()), Addresses: link.GetContact().GetAddresses(), Setup: link.GetSecret()}
	said, err := rs.ask(ctx, r, nil)
	if err != nil {
		return nil, demes.ServerView{}, err
	}
	r.Origin, r.TakesApp = said.GetServer().GetOrigin(), said.GetServer().GetServesApp()
	if address, _ := pasted.WebApp(r.Origin); address != r.Origin+"/" {
		return nil, demes.ServerView{}, errOutdated
	}
	return r, demes.ServerView{Keeper: r.Keeper.String(), Origin: r.Origin, ServesApp: r.TakesApp}, nil
}

// Add adds the server of a pasted setup link to a chat, or without one the user's home server. It returns after one
// attempt. If the chat's voters are away, the request stays open. A user who may not choose the chat's server can only
// replace a lost one.
func (rs *Requests) Add(ctx context.Context, id demes.ChatID, text string) error {
	_, err := rs.allowedOrigins(ctx, id)
	if err != nil {
		return err
	}
	if s, _ := rs.cfg.Chats.Summary(ctx, id); text != "" && s.Successor != "" { // the left-out would be the server's people
		return errStartedAnew
	}
	var r *request
	if text == "" {
		r, err = rs.requestToHome()
	} else {
		r, _, err = rs.readLink(ctx, text)
	}
	if err == nil {
		err = rs.checkMayAdd(ctx, id, r.Origin)
	}
	if err == nil {
		r.isRunning = true
		err = rs.begin(ctx, id, r)
	}
	if err != nil {
		return err
	}
	err = rs.run(ctx, id, r)
	if err != nil {
		_ = rs.Cancel(ctx, id) // otherwise the chat shows the same problem
	}
	return err
}

// allowedOrigins returns the origins at which the user may add a server to a chat, or nil for any. It returns an error
// if there is none.
func (rs *Requests) allowedOrigins(ctx context.Context, id demes.ChatID) ([]string, error) {
	refusal := rs.cfg.Chats.CheckMayChoose(ctx, id)
	if refusal == nil {
		return nil, nil
	}
	s, err := rs.cfg.Chats.Summary(ctx, id)
	if err != nil || len(s.ReplaceableOrigins) == 0 {
		return nil, refusal
	}
	return s.ReplaceableOrigins, nil
}

// checkMayAdd returns an error unless the user may add a server with an origin to a chat.
func (rs *Requests) checkMayAdd(ctx context.Context, id demes.ChatID, origin string) error {
	allowed, err := rs.allowedOrigins(ctx, id)
	if allowed != nil && !slices.Contains(allowed, origin) {
		return errOtherOrigin
	}
	return err
}

// begin persists a request in place of the chat's last.
func (rs *Requests) begin(ctx context.Context, id demes.ChatID, r *request) error {
	r.Since = rs.cfg.Now().Wall
	err := rs.update(func() {
		if old := rs.all[id.String()]; old != nil && old.Keeper == r.Keeper {
			r.Link = old.Link
		}
		rs.all[id.String()] = r
	})
	rs.cfg.Chats.Show(ctx, id)
	return err
}

// removeReplaced removes the keepers whose origin a server has taken over. That comes last, because browsers have no
// links in a chat without a server.
func (rs *Requests) removeReplaced(ctx context.Context, id demes.ChatID, r *request) error {
	s, err := rs.cfg.Chats.Summary(ctx, id)
	for _, lost := range s.Members {
		if lost.ReplacedBy == r.Keeper {
			_ = rs.cfg.Chats.RemoveMember(ctx, id, lost.Device) // if this user may not, an admin's device does
		}
	}
	return err
}

// update changes the requests, and persists them.
func (rs *Requests) update(change func()) error {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	change()
	return profile.SaveJSON(rs.cfg.Values, valueRequests, rs.all)
}

// Cancel ends a chat's request, or dismisses its failure.
func (rs *Requests) Cancel(ctx context.Context, id demes.ChatID) error {
	var link string
	err := rs.update(func() {
		if r := rs.all[id.String()]; r != nil {
			link = r.Link
		}
		delete(rs.all, id.String())
	})
	if link != "" {
		rs.cfg.Chats.CancelUnused(ctx, id, link)
	}
	rs.cfg.Chats.Show(ctx, id)
	return err
}

// Forget deletes the request of a chat that is deleted.
func (rs *Requests) Forget(id demes.ChatID) error {
	if rs.View(id) == nil {
		return nil
	}
	return rs.update(func() { delete(rs.all, id.String()) })
}

// View describes a chat's request. It returns nil if there is none.
func (rs *Requests) View(id demes.ChatID) *demes.ServerRequestView {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if r := rs.all[id.String()]; r != nil {
		return &demes.ServerRequestView{Origin: r.Origin, Problem: r.Problem.WithCodes()}
	}
	return nil
}

// IsRecent reports whether a chat has a request that has just begun, and may succeed any moment.
func (rs *Requests) IsRecent(id demes.ChatID) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r := rs.all[id.String()]
	if r == nil || r.Problem != nil {
		return false
	}
	age := time.Duration(rs.cfg.Now().Wall-r.Since) * time.Millisecond
	return age.Abs() < recentAge // the clock may have been set back
}

// Review starts the attempts that are due. Call it every few seconds, from one goroutine.
func (rs *Requests) Review(ctx context.Context) {
	rs.followReplacement(ctx)
	rs.mu.Lock()
	defer rs.mu.Unlock()
	running := len(slices.DeleteFunc(slices.Collect(maps.Values(rs.all)), func(r *request) bool { return !r.isRunning }))
	for chat, r := range rs.all {
		isDue := r.Problem == nil && r.retryAt <= rs.cfg.Now().Mono
		if isDue && !r.isRunning && running < maxAttempts {
			r.isRunning = true
			running++
			rs.work.Go(func() { _ = rs.run(rs.ctx, parseChat(chat), r) }) // the chat shows a failure
		}
	}
}

// isOpen reports whether a request was neither cancelled nor replaced.
func (rs *Requests) isOpen(id demes.ChatID, r *request) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return rs.all[id.String()] == r
}

// run makes one attempt at a request that is marked as running, and records the result. It returns an error unless the
// request is done, or only waits for the server or for voters.
func (rs *Requests) run(ctx context.Context, id demes.ChatID, r *request) error {
	isDone, err := rs.attempt(ctx, id, r)
	failure, _ := errors.AsType[*demes.Error](err)
	if ctx.Err() != nil || failure == errUnreachable || errors.Is(err, demes.ShuttingDown()) {
		failure, err = nil, nil
	}
	if !isDone && rs.cfg.Now().Wall-r.Since > requestTTL.Milliseconds() {
		failure = demes.Problem(demes.CodeInviteExpired, "The server was not added in time", "Try again while most members are online.")
	}
	switch {
	case !rs.isOpen(id, r):
		return nil
	case isDone:
		return rs.Cancel(context.WithoutCancel(ctx), id) // another member's link may have let it in
	case failure != nil && failure.Code != demes.CodeUnreachable: // the test of a busy mailbox can fail
		_ = rs.update(func() { r.isRunning, r.Problem = false, failure.View() }) // otherwise the next start tries again
		rs.cfg.Chats.Show(ctx, id)
		return failure
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r.delay = retryBackoff.Next(r.delay)
	r.isRunning, r.retryAt = false, rs.cfg.Now().Mono+r.delay.Milliseconds()
	return err
}

// attempt has the server join, and then moves the chat there. A replacement serves the mailbox without that.
func (rs *Requests) attempt(ctx context.Context, id demes.ChatID, r *request) (isDone bool, err error) {
	link, err := rs.linkFor(ctx, id, r)
	if err != nil {
		return false, err
	}
	said, err := rs.ask(ctx, r, link)
	if err != nil || said.GetState() != wire.JoinAnswer_WELCOME {
		return false, err
	}
	offer, err := rs.awaitOffer(ctx, id, r.Keeper)
	if offer == nil || !rs.isOpen(id, r) {
		return false, err
	}
	if offer.Origin != r.Origin { // the user has agreed to that name, and is asked about another
		return true, nil
	}
	onlyReplaces := offer.InUse && rs.cfg.Chats.CheckMayChoose(ctx, id) != nil
	if !onlyReplaces {
		err = rs.cfg.Chats.Use(ctx, id, r.Keeper, r.TakesApp)
	}
	if err == nil {
		err = rs.removeReplaced(ctx, id, r)
	}
	return err == nil, err
}

// linkFor returns the keeper's link of a request. It replaces one that has expired or was cancelled unused.
func (rs *Requests) linkFor(ctx context.Context, id demes.ChatID, r *request) (*wire.Link, error) {
	s, err := rs.cfg.Chats.Summary(ctx, id)
	if err != nil {
		return nil, err
	}
	if r.Link != "" && findKeeper(s, r.Keeper) != nil {
		return wire.GetLink(r.Link)
	}
	link, err := rs.cfg.Chats.KeeperLink(ctx, id, r.Link)
	if err == nil && link != r.Link {
		err = rs.update(func() { r.Link = link })
	}
	if err != nil {
		return nil, err
	}
	return wire.GetLink(link)
}

// ask sends a request to its server, and turns a refusal into an error. Without a link, the server only checks it.
func (rs *Requests) ask(ctx context.Context, r *request, link *wire.Link) (*wire.JoinAnswer, error) {
	if link != nil {
		link.Contacts = nil
	}
	ask := &wire.JoinAsk{Serve: &wire.ServeAsk{Link: link, Setup: r.Setup}}
	raw, err := rs.cfg.Chats.Ask(ctx, wire.Target{Device: r.Keeper[:], Addresses: r.Addresses}, wire.Marshal(ask))
	if err != nil {
		rs.cfg.Log.Debug("a server does not answer", "origin", r.Origin, "err", errors.Unwrap(err))
		return nil, errUnreachable
	}
	said := &wire.JoinAnswer{}
	err = wire.Unmarshal(raw, said)
	switch code := demes.Code(said.GetCode()); {
	case err != nil:
		return nil, errOutdated
	case said.GetState() != wire.JoinAnswer_REFUSED:
		return said, nil
	case code == demes.CodeTooMany:
		return nil, errUnreachable
	case code == demes.CodeChatFull:
		return nil, errFull
	case r.Setup != nil:
		return nil, errLinkSpent
	}
	return nil, errNotItsOwn
}

// awaitOffer returns a keeper's offer once it is linked and proved, or nil after the offerTimeout.
func (rs *Requests) awaitOffer(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) (*demes.ServerView, error) {
	ctx, cancel := context.WithTimeout(ctx, offerTimeout)
	defer cancel()
	var failure error
	for {
		s, err := rs.cfg.Chats.Summary(ctx, id)
		m := findKeeper(s, keeper)
		switch {
		case m == nil:
		case m.HasFailedClaim: // a retry may still succeed
			failure = errNotAtOrigin
		case m.IsOnline && m.Server != nil:
			return m.Server, nil
		}
		if err != nil || !timing.Sleep(ctx, pollInterval) {
			return nil, failure
		}
	}
}

func findKeeper(s *summary.Chat, d demes.DeviceID) *summary.Member {
	if m := s.Find(d); m != nil && m.IsKeeper {
		return m
	}
	return nil
}
