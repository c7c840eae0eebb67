package runner

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// visitTimeout limits the wait for a device's response.
	visitTimeout = 8 * time.Second
	// visitStagger is the delay before a device's next address is dialled in parallel.
	visitStagger = 500 * time.Millisecond
	// visitRetryInterval is the delay before retrying a device that was reached but did not respond: it disconnects
	// strangers after some seconds or requests. Giving up would wrongly suggest that its side (partition) no longer
	// exists.
	visitRetryInterval = time.Second
	// maxVisits limits the concurrent visits of all chats. A chat retries a visit that was skipped.
	maxVisits = 32
)

// visits detects and heals network partitions. A visit is a short periodic connection to a member who may be in
// another partition, in which both devices exchange their adverts (rank and log position). If the response requires
// it, the chat restarts from that member's snapshot (spec/log.md#adverts).
type visits struct {
	chats  *Set
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu       sync.Mutex
	inFlight map[visitKey]bool // nil: the network is not open yet, or closed
}

// visitKey identifies a chat's visit to a device.
type visitKey struct {
	chat demes.ChatID
	to   demes.DeviceID
}

// open enables the periodic probing of members who may be in another network partition.
func (v *visits) open(cs *Set) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.chats, v.inFlight = cs, map[visitKey]bool{}
	v.ctx, v.cancel = context.WithCancel(context.Background())
}

// close cancels the running probes of members who may be in another network partition, and waits for their
// goroutines to exit.
func (v *visits) close() {
	v.mu.Lock()
	opened := v.inFlight != nil
	v.inFlight = nil
	v.mu.Unlock()
	if opened {
		v.cancel()
		v.work.Wait()
	}
}

// start probes the given members in the background, comparing log positions to detect a network partition. It
// skips members that are already being probed, and runs at most maxVisits probes at once. The chat's goroutine
// calls it.
func (v *visits) start(r *Runner, due []recovery.Visit) {
	if len(due) == 0 {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, one := range due {
		of, payload := visitKey{r.ID, one.To}, wire.Marshal(one.Ask)
		if v.inFlight == nil || v.inFlight[of] || len(v.inFlight) >= maxVisits {
			continue
		}
		v.inFlight[of] = true
		v.work.Go(func() {
			if err := v.applyResponse(r, one.To, v.request(one.To, one.Addresses, payload)); err != nil && v.ctx.Err() == nil {
				v.chats.cfg.Log.Debug("the answer to a visit was not used", "chat", r.ID.Short(), "from", one.To.Short(), "err", err)
			}
			v.mu.Lock()
			defer v.mu.Unlock()
			delete(v.inFlight, of)
		})
	}
}

// request sends a join protocol request to a device, and returns the first response, or nil if none arrives. It
// tries all of the device's addresses concurrently, with staggered starts. An overloaded node delays the request.
func (v *visits) request(to demes.DeviceID, addresses []string, payload []byte) (first *wire.JoinAnswer) {
	if v.chats.cfg.Links.AwaitVisit(v.ctx) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(v.ctx, visitTimeout)
	defer cancel()
	addresses = append([]string{""}, links.TrimAddresses(addresses)...) // the transport may know a newer one
	if v.chats.cfg.Links.IsUp(to) {
		addresses = addresses[:1]
	}
	var tries sync.WaitGroup
	var once sync.Once
	for i, address := range addresses {
		tries.Go(func() {
			for wait := time.Duration(i) * visitStagger; ; wait = visitRetryInterval {
				select {
				case <-time.After(wait):
				case <-ctx.Done():
					return
				}
				raw, _, err := v.chats.cfg.Network.Join(ctx, wire.Target{Device: to[:], Address: address}, payload)
				if answer := (&wire.JoinAnswer{}); err == nil && wire.Unmarshal(raw, answer) == nil {
					once.Do(func() { first = answer })
					cancel()
				}
				if !errors.Is(err, wire.ErrBusy) {
					return
				}
			}
		})
	}
	tries.Wait()
	return first
}

// applyResponse passes r's chat a member's answer to a network partition probe, or nil if the member did not
// answer. As a result, the chat may be restarted from a snapshot included in the answer.
func (v *visits) applyResponse(r *Runner, from demes.DeviceID, answer *wire.JoinAnswer) error {
	if answer.GetBase() != nil {
		v.chats.entering.Lock()
		defer v.chats.entering.Unlock()
	}
	var next *chat.Chat // the chat's goroutine writes it
	err := r.enqueue(v.ctx, &operation{passive: answer == nil, do: func(c *chat.Chat, now demes.Now) error {
		next = c.HandleVisitResponse(now, from, answer)
		return nil
	}})
	if err != nil || next == nil {
		return err
	}
	if v.chats.Runner(r.ID) != r || r.IsDeleted() {
		return errors.New("the chat was deleted or entered meanwhile")
	}
	return v.chats.replace(context.WithoutCancel(v.ctx), r, next, true)
}
