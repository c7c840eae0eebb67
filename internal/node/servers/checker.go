package servers

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	checkTimeout = 10 * time.Second
	// linkTimeout is how long a check waits for a link. A server refuses that to a device which it has forgotten.
	linkTimeout = 4 * time.Second
)

var (
	valueTickets = storekey.NewProfile("server tickets", storekey.OfDevice, storekey.KeptOnRestore)
	checkBackoff = timing.Backoff[time.Duration]{Min: time.Second, Max: time.Hour}
)

// CheckerConfig holds the dependencies of a Checker.
type CheckerConfig struct {
	Account demes.AccountID // the user's
	Values  profile.Values
	Chats   Chats
	Links   *links.Table
	OnShelf func(keeper demes.DeviceID, stamps *wire.ShelfStamps) // gets what a server says of the user's account file
	Now     func() demes.Now
	Log     *slog.Logger
}

// ticket is what a server has last said of a chat. It is an encoded wire.Ticket.
type ticket []byte

func (v ticket) decode() *wire.Ticket {
	decoded := &wire.Ticket{}
	if len(v) == 0 || wire.Unmarshal(v, decoded) != nil {
		return nil
	}
	return decoded
}

// expected is a chat that should be at a server. A chat is checked again when it becomes a home chat, or is none any more.
type expected struct {
	chat   demes.ChatID
	isHome bool
}

// check is the progress with one server, since its link last began or ended.
type check struct {
	since    links.Moment
	isLinked bool
	isDone   map[expected]bool
	delay    time.Duration
	retryAt  int64 // Mono ms
}

// Checker asks each server on each link whether it still holds the user's chats, and stores its tickets. It is safe for
// concurrent use.
type Checker struct {
	cfg CheckerConfig

	mu      sync.Mutex
	tickets map[string]map[demes.DeviceID]ticket // by chat and keeper
	checks  map[demes.DeviceID]*check            // the values belong to Review
}

// OpenChecker loads the tickets.
func OpenChecker(cfg CheckerConfig) *Checker {
	c := &Checker{cfg: cfg, tickets: map[string]map[demes.DeviceID]ticket{}, checks: map[demes.DeviceID]*check{}}
	if err := profile.LoadJSON(cfg.Values, valueTickets, &c.tickets); err != nil {
		cfg.Log.Warn("the servers' tickets cannot be read; the next check replaces them", "err", err)
	}
	return c
}

// Review sends the checks that are due. One goroutine calls it, every few seconds.
func (c *Checker) Review(ctx context.Context) {
	all := map[demes.DeviceID][]expected{}
	for _, s := range c.cfg.Chats.Summaries() {
		for _, m := range s.Members {
			if m.Server != nil {
				all[m.Device] = append(all[m.Device], expected{s.ID, m.Server.TakesChats})
			}
		}
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	for keeper, chats := range all {
		state := c.checkOf(keeper)
		open := slices.DeleteFunc(chats, func(e expected) bool { return state.isDone[e] })
		if len(open) > 0 && state.retryAt <= c.cfg.Now().Mono {
			asking.Go(func() { c.run(ctx, keeper, state, open) })
		}
	}
}

// checkOf returns the progress with a server. It begins anew if the link has changed.
func (c *Checker) checkOf(keeper demes.DeviceID) *check {
	moment, isLinked := c.cfg.Links.Moment(), c.cfg.Links.IsUp(keeper)
	c.mu.Lock()
	defer c.mu.Unlock()
	state := c.checks[keeper]
	if state != nil && state.isLinked == isLinked && !c.cfg.Links.IsNewSince(keeper, state.since) {
		return state
	}
	state = &check{since: moment, isLinked: isLinked, isDone: map[expected]bool{}}
	if !isLinked {
		state.retryAt = c.cfg.Now().Mono + linkTimeout.Milliseconds()
	}
	c.checks[keeper] = state
	return state
}

// run checks some chats, and schedules a retry for those that get no ticket.
func (c *Checker) run(ctx context.Context, keeper demes.DeviceID, state *check, open []expected) {
	for batch := range slices.Chunk(open, wire.MaxHoldings) {
		answer, err := c.ask(ctx, keeper, state.isLinked, batch)
		if err != nil {
			c.cfg.Log.Debug("a server cannot be checked", "server", keeper.Short(), "err", err)
			break
		}
		if stamps := answer.GetShelf(); stamps != nil {
			c.cfg.OnShelf(keeper, stamps)
		}
		for i, one := range answer.GetHoldings()[:min(len(batch), len(answer.GetHoldings()))] {
			state.isDone[batch[i]] = one.GetTicket() != nil && c.store(ctx, batch[i].chat, keeper, one.GetTicket())
		}
	}
	if !slices.ContainsFunc(open, func(e expected) bool { return !state.isDone[e] }) {
		state.delay = 0
		return
	}
	state.delay = checkBackoff.Next(state.delay)
	state.retryAt = c.cfg.Now().Mono + state.delay.Milliseconds()
}

func (c *Checker) ask(ctx context.Context, keeper demes.DeviceID, isLinked bool, chats []expected) (*wire.JoinAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	to, ask := wire.Target{Device: keeper[:]}, &wire.JoinAsk{}
	for _, e := range chats {
		tag, addresses, err := c.cfg.Chats.Locate(ctx, e.chat, keeper)
		if err != nil {
			return nil, err
		}
		if !isLinked {
			to.Addresses = addresses
		}
		ask.Holdings = append(ask.Holdings, &wire.Holding{Chat: e.chat[:], Tag: tag, Account: c.cfg.Account[:], Ticket: c.ticketOf(e.chat, keeper)})
	}
	raw, err := c.cfg.Chats.Ask(ctx, to, wire.Marshal(ask))
	if err != nil {
		return nil, err
	}
	answer := &wire.JoinAnswer{}
	return answer, wire.Unmarshal(raw, answer)
}

func (c *Checker) ticketOf(id demes.ChatID, keeper demes.DeviceID) *wire.Ticket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tickets[id.String()][keeper].decode()
}

// maxTicket bounds what a server can make a device store, in bytes.
const maxTicket = 512

// store persists a ticket if it is new, and reports whether it is stored.
func (c *Checker) store(ctx context.Context, id demes.ChatID, keeper demes.DeviceID, v *wire.Ticket) bool {
	if proto.Equal(v, c.ticketOf(id, keeper)) {
		return true
	}
	encoded := wire.Marshal(v)
	if len(encoded) > maxTicket {
		return false
	}
	defer c.cfg.Chats.Show(ctx, id)
	return c.update(id, func(all map[demes.DeviceID]ticket) { all[keeper] = encoded }) == nil
}

// update changes a chat's tickets, unless they cannot be persisted.
func (c *Checker) update(id demes.ChatID, change func(map[demes.DeviceID]ticket)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	next, ofChat := maps.Clone(c.tickets), map[demes.DeviceID]ticket{}
	maps.Copy(ofChat, next[id.String()])
	change(ofChat)
	if len(ofChat) == 0 && next[id.String()] == nil {
		return nil
	}
	next[id.String()] = ofChat
	if len(ofChat) == 0 {
		delete(next, id.String())
	}
	err := profile.SaveJSON(c.cfg.Values, valueTickets, next)
	if err == nil {
		c.tickets = next
	}
	return err
}

// Forget deletes the tickets of a chat that is deleted.
func (c *Checker) Forget(id demes.ChatID) error {
	return c.update(id, func(all map[demes.DeviceID]ticket) { clear(all) })
}

// Recheck has the next review check a server again.
func (c *Checker) Recheck(keeper demes.DeviceID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.checks, keeper)
}

// HasDropped reports whether a server has said that its operator has dropped a chat.
func (c *Checker) HasDropped(id demes.ChatID, keeper demes.DeviceID) bool {
	return c.ticketOf(id, keeper).GetStanding() == wire.Ticket_DROPPED
}
