package ops

import (
	"context"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/feature/calls/call"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// Part returns the part that keeps a chat's call up to date with its members and keys.
func (o *CallOps) Part(r *runner.Runner) runner.Part { return &callPart{ops: o, r: r} }

type callPart struct {
	runner.NoPart
	ops *CallOps
	r   *runner.Runner
}

func (p *callPart) Stored(c *chat.Chat) {
	if running := p.ops.cfg.Calls; running.HasCall(p.r.ID) {
		running.SetRoom(p.r.ID, p.ops.room(p.r, c))
	}
}

// Fail leaves the call. Otherwise this device would stay in it without learning of removed members.
func (p *callPart) Fail() { p.ops.cfg.Calls.SetRoom(p.r.ID, call.Room{}) }

func (p *callPart) Close() { p.Fail() }

// HandleCallPresence applies what a member says of its part in a chat's call. Only the chat's goroutine may call it.
func (o *CallOps) HandleCallPresence(r *runner.Runner, c *chat.Chat, now demes.Now, from demes.DeviceID, presence *wire.CallPresence) {
	o.cfg.Calls.HandlePresence(r.ID, func() call.Room { return o.room(r, c) }, from, presence)
	c.At(now).Pushes().Ring(from, presence, c.Peers().IsConnected)
}

// room returns the chat's members and key material for use in a voice or video call. It returns the zero Room
// if this device may not take part in the chat's calls.
func (o *CallOps) room(r *runner.Runner, c *chat.Chat) call.Room {
	isLive := !r.IsDeleted() && c.Facts().Phase() == demes.PhaseLive
	if !isLive || c.Facts().Gone() || c.Roster().IsBlocked() {
		return call.Room{}
	}
	room := call.Room{Members: map[demes.DeviceID]call.Member{}, Power: o.cfg.Power(), Quiet: true, Pushed: c.PushMemos().Ringing()}
	add := func(d demes.DeviceID, m call.Member) {
		m.Name, m.Asleep, m.Connected = wire.GetLine(c.Roster().Name(d)), c.Hosts().IsAsleep(d), c.Peers().IsConnected(d)
		if m.Connected {
			_, m.Relayed = o.cfg.Network.Path(d)
		}
		room.Members[d] = m
	}
	people := map[demes.AccountID]bool{}
	for d, m := range c.Facts().State().Members {
		if !c.Roster().IsOut(d) {
			add(d, call.Member{Account: m.Account})
			people[m.Account] = true
			room.Quiet = room.Quiet && (c.Roster().IsMine(d) || !c.Contents().Standing(d).Allows(policy.Alert))
		}
	}
	for d := range c.Facts().State().Keepers {
		add(d, call.Member{Keeper: true})
	}
	room.Pair = len(people) == 2
	if keys := c.Keys(); keys.Current() {
		group := keys.Group()
		base, _ := group.Export(call.KeyLabel, nil, call.KeySize) // without the key, nothing is encrypted
		room.Epoch = call.Epoch{Number: group.Epoch(), Leaf: uint32(group.Self()), Base: base}
	}
	return room
}

// RecordCallStep adds a state change of a voice or video call to the call's message in the chat history. It also
// works while the node shuts down. Errors are only logged.
func RecordCallStep(chats *runner.Set, log *slog.Logger, id demes.ChatID, message demes.EventID, step *wire.CallStep) {
	ctx, cancel := context.WithTimeout(context.Background(), callStepTimeout)
	defer cancel()
	if r := chats.Runner(id); r != nil {
		if err := r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error { return c.At(now).Features().Calls.RecordStep(message, step) }); err != nil {
			log.Debug("a step of a call was not noted", "chat", id.Short(), "err", err)
		}
	}
}
