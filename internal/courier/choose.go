package courier

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
)

// Operations is the user-facing API for viewing and configuring the mailbox of a chat.
type Operations struct{ ms *Mailboxes }

// Operations returns the user-facing API for viewing and configuring mailboxes (store-and-forward queues at Nostr
// relays).
func (ms *Mailboxes) Operations() Operations { return Operations{ms} }

// Mailbox returns the Nostr relays that store a chat's messages for offline members, with their connection states.
// It also reports whether the user may change them.
func (o Operations) Mailbox(ctx context.Context, id demes.ChatID) (demes.MailboxView, error) {
	return o.applyAndView(ctx, id, nil, nil)
}

// applyAndView runs an optional function in the chat's goroutine, and then returns the chat's Nostr relays with
// their connection states. testResults holds the states of any relays that the caller has just tested.
func (o Operations) applyAndView(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error, testResults []demes.RelayView) (demes.MailboxView, error) {
	v := &demes.MailboxView{Relays: []demes.RelayView{}}
	err := o.ms.cfg.Submit(ctx, id, do, func(c *chat.Chat) error {
		// A test result overrides the live state, because a newly chosen relay may not be connected yet.
		known, inUse := slices.Concat(testResults, o.ms.relayStates(id)), c.Mailbox().Boxes().RelaysInUse()
		view := func(url string) demes.RelayView {
			one := demes.RelayView{URL: url, State: demes.RelayConnecting}
			switch at := slices.IndexFunc(known, func(r demes.RelayView) bool { return r.URL == url }); {
			case !o.ms.mayContact(url):
				one.State = demes.RelayOff
			case awaitsMembers(c, slices.Contains(inUse, url), testResults != nil):
				one.CodedDetail = "It is used once the members have heard of the change, which can take a meeting or a new invite link."
				one.Detail = one.CodedDetail.String()
			case at >= 0:
				one = known[at]
			}
			return one
		}
		for _, url := range Chosen(c) {
			v.Relays = append(v.Relays, view(url))
		}
		for _, url := range c.Mailbox().Boxes().ProvisionalSpares(c.Views().Provisional().Unsettled) {
			v.Spares = append(v.Spares, view(url))
		}
		v.Closing = len(v.Relays) == 0 && c.Mailbox().PostsMessages()
		v.MayChange = c.Mailbox().Boxes().MaySetRelays()
		return nil
	})
	if err != nil {
		return demes.MailboxView{}, err
	}
	return *v, nil
}

// awaitsMembers reports whether a newly chosen Nostr relay is unusable until the chat's other members learn of it.
// The two flags describe that relay: whether the chat already uses it, and whether the user chose it in the
// current request.
func awaitsMembers(c *chat.Chat, inUse, justChosen bool) bool {
	if !inUse && (!justChosen || c.Facts().Mode() == demes.ModeProvisional) {
		return true
	}
	return c.Mailbox().Boxes().IsUnannounced() && len(c.Peers().ConnectedMembers()) == 0
}

// Chosen returns the URLs of the Nostr relays selected for the chat, including a selection that is not committed
// yet.
func Chosen(c *chat.Chat) []string {
	return c.Mailbox().Boxes().ProvisionalRelays(c.Views().Provisional().Unsettled)
}

// relayStates returns the connection states of the Nostr relays that a chat currently uses, or nil if the chat is
// not reading from any.
func (ms *Mailboxes) relayStates(id demes.ChatID) (out []demes.RelayView) {
	ms.mu.Lock()
	co := ms.couriers[id]
	ms.mu.Unlock()
	if co != nil && co.newest.Load() != nil {
		for _, s := range co.newest.Load().States() {
			out = append(out, viewOf(s))
		}
	}
	return out
}

// RelaysToInherit returns the relays and spares of a chat, for a new chat. While all its relays fail, the two swap
// places, because guests do not use spares.
func (ms *Mailboxes) RelaysToInherit(id demes.ChatID) (relays, spares []string) {
	ms.mu.Lock()
	co := ms.couriers[id]
	ms.mu.Unlock()
	if co == nil {
		return nil, nil
	}
	s, states := co.snapshot(), ms.relayStates(id)
	mayWork := func(url string) bool {
		return !slices.ContainsFunc(states, func(r demes.RelayView) bool {
			return r.URL == url && (r.State == demes.RelayUnreachable || r.State == demes.RelayRefused)
		})
	}
	if !slices.ContainsFunc(s.relays, mayWork) && slices.ContainsFunc(s.spares, mayWork) {
		return withoutPasses(s.spares), withoutPasses(s.relays)
	}
	return withoutPasses(s.relays), withoutPasses(s.spares)
}

func viewOf(s nostr.RelayState) demes.RelayView {
	return demes.RelayView{URL: s.URL, State: demes.RelayState(s.State), Detail: s.Detail.String(), CodedDetail: s.Detail, Reason: s.Reason}
}

// SetMailbox turns on a chat's mailbox at the given Nostr relays. If relays is empty, it keeps the chat's current
// relays or picks default ones. If spares is nil, it keeps the spare relays. It tests the relays first, which takes
// a few seconds. Its errors can be shown to the user.
func (o Operations) SetMailbox(ctx context.Context, id demes.ChatID, relays []string, spares ...string) (demes.MailboxView, error) {
	v, err := o.applyAndView(ctx, id, func(c *chat.Chat, _ demes.Now) error {
		return cmp.Or(c.Mailbox().Boxes().CheckSetRelays(), o.checkOffered(c, slices.Concat(relays, spares)))
	}, nil)
	switch {
	case err != nil:
		return v, err
	case !o.ms.cfg.Possible:
		return v, unavailableError()
	case len(relays) == 0 && spares == nil && o.ms.MayUse(urlsOf(v.Relays)):
		return v, nil
	case !o.ms.Allowed():
		return v, demes.Problem(demes.CodeNotAllowed, "This device does not use mailboxes",
			"Servers see your IP address, and when and how much is sent. To agree, run: demes node network --mailboxes on")
	}
	v, err = o.choose(ctx, v, relays, spares)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return v, err
	}
	urls := urlsOf(v.Relays)
	spareURLs := slices.DeleteFunc(urlsOf(v.Spares), func(url string) bool { return slices.Contains(urls, url) })
	set := func(c *chat.Chat, now demes.Now) error {
		return c.At(now).Mailbox().Boxes().SetRelays(urls, spareURLs...)
	}
	return o.applyAndView(ctx, id, set, slices.Concat(v.Relays, v.Spares))
}

// choose returns mailbox v with the given relays and spares in place of its own, and tests those. A mailbox without
// any relays gets suggested ones.
func (o Operations) choose(ctx context.Context, v demes.MailboxView, relays, spares []string) (_ demes.MailboxView, err error) {
	switch {
	case len(relays) > 0:
		v.Relays, err = o.checkNamed(ctx, relays)
	case len(v.Relays) == 0:
		v.Relays, v.Spares, err = o.pickSuggested(ctx)
	}
	switch {
	case err != nil || spares == nil:
	case len(spares) == 0:
		v.Spares = nil
	default:
		v.Spares, err = o.checkNamed(ctx, spares)
	}
	return v, err
}

func urlsOf(relays []demes.RelayView) (urls []string) {
	for _, one := range relays {
		urls = append(urls, one.URL)
	}
	return urls
}

// pickSuggested tests the default Nostr relays and returns up to demes.MaxRelays of them. It tries them in random
// order, to spread the load. At least one must work. Relays that are only down or busy fill the remaining places,
// because a chat keeps its relays, and would otherwise depend on those that worked at this moment. Those
// that are left over become spares.
func (o Operations) pickSuggested(ctx context.Context) (relays, spares []demes.RelayView, err error) {
	rest := slices.Clone(o.ms.cfg.Suggested)
	if len(rest) == 0 {
		rest = slices.Clone(nostr.Suggested())
	}
	rest = slices.DeleteFunc(rest, demes.IsServerRelay) // see checkOffered
	if len(rest) == 0 {
		return nil, nil, demes.Problem(demes.CodeBadInput, "A chat's own server cannot be a suggested one",
			"Suggest an address without /demes/mail/, or add that server to the chat.")
	}
	rand.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	var ready, down []demes.RelayView
	for len(ready) < demes.MaxRelays && len(rest) > 0 && ctx.Err() == nil {
		n := min(demes.MaxRelays-len(ready), len(rest))
		for _, r := range o.check(ctx, rest[:n]) {
			switch r.State {
			case demes.RelayReady:
				ready = append(ready, r)
			case demes.RelayUnreachable, demes.RelayLimited:
				down = append(down, r)
			}
		}
		rest = rest[n:]
	}
	if len(ready) == 0 {
		return nil, nil, demes.Problem(demes.CodeUnreachable, "None of the suggested servers works right now", "Check the connection and try again, or name servers of your own.")
	}
	all := slices.Concat(ready, down)
	for _, url := range rest {
		all = append(all, demes.RelayView{URL: url, State: demes.RelayConnecting})
	}
	n := min(len(all), demes.MaxRelays)
	return all[:n], all[n:min(len(all), 2*demes.MaxRelays)], nil
}

// checkNamed normalizes and tests the relay URLs that the user has typed, and returns the relays' states. It fails
// unless at least one relay works, because members who are never online together need a working relay to agree on
// any later change.
func (o Operations) checkNamed(ctx context.Context, typed []string) ([]demes.RelayView, error) {
	var urls []string
	for _, one := range typed {
		url, err := o.ms.client.NormalizeURL(one)
		if err != nil {
			return nil, demes.ProblemOf(demes.CodeBadInput, "This address of a server cannot be used", demes.Wordsf("%.100q: %v.", one, err))
		}
		if !slices.Contains(urls, url) {
			urls = append(urls, url)
		}
		if err := mailbox.CheckRelays(urls); err != nil {
			return nil, err
		}
	}
	checked := o.check(ctx, urls)
	if slices.ContainsFunc(checked, func(r demes.RelayView) bool { return r.State == demes.RelayReady }) {
		return checked, nil
	}
	code := demes.CodeUnreachable
	if checked[0].State == demes.RelayRefused {
		code = demes.CodeBadInput
	}
	return nil, demes.ProblemOf(code, "None of these servers takes messages", demes.Wordsf("%s: %s", checked[0].URL, checked[0].CodedDetail))
}

// check tests the relays concurrently and returns their states. Without the user's consent it contacts none and
// reports them as off.
func (o Operations) check(ctx context.Context, urls []string) []demes.RelayView {
	out := make([]demes.RelayView, len(urls))
	var all sync.WaitGroup
	for i, url := range urls {
		out[i] = (demes.RelayView{URL: url, State: demes.RelayOff})
		if o.ms.mayContact(url) {
			all.Go(func() {
				out[i] = viewOf(o.ms.client.Check(ctx, url))
				out[i].Proxy = o.ms.cfg.Client.Proxy.NameFor("http" + strings.TrimPrefix(url, "ws"))
			})
		}
	}
	all.Wait()
	return out
}

// DeleteMailbox turns off a chat's mailbox (store-and-forward queue at Nostr relays) for all members.
func (o Operations) DeleteMailbox(ctx context.Context, id demes.ChatID) error {
	_, err := o.applyAndView(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Mailbox().Boxes().SetRelays(nil) }, nil)
	return err
}

// CheckRelays tests the relays of all chats. Without the user's consent it only lists them.
func (o Operations) CheckRelays(ctx context.Context) []demes.RelayView {
	var urls []string
	for _, co := range o.ms.runningCouriers() {
		urls = slices.Concat(urls, co.snapshot().relays, co.snapshot().spares)
	}
	slices.Sort(urls)
	return o.check(ctx, slices.Compact(urls))
}
