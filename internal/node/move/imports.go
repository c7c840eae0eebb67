package move

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// offerBackoff spaces the repetitions of an unchanged offer on one link. They are the receiver's retries too.
var offerBackoff = timing.Backoff[time.Duration]{Min: 2 * time.Second, Max: 10 * time.Minute}

// importSync copies unshared imports between the devices of an account (spec/members.md#unshared-imports). Each offers
// its own to those that are connected, and fetches what it lacks of theirs.
type importSync struct {
	cfg  Config
	work *workers

	sent      map[demes.DeviceID]sentOffer // only review uses it
	isRunning atomic.Bool                  // the goroutine that follows offers
	fetching  chan struct{}                // full during a fetch, so that no import is stored twice

	mu     sync.Mutex
	offers map[demes.DeviceID]*wire.ImportOffer // that wait for the next review
}

type sentOffer struct {
	version demes.Hash
	at      time.Time
	pause   time.Duration // until its repetition
}

func newImportSync(cfg Config, work *workers) *importSync {
	return &importSync{
		cfg: cfg, work: work, fetching: make(chan struct{}, 1),
		sent: map[demes.DeviceID]sentOffer{}, offers: map[demes.DeviceID]*wire.ImportOffer{},
	}
}

// queue stores an offer, if it comes from a device of the account.
func (s *importSync) queue(from demes.DeviceID, offer *wire.ImportOffer) {
	if !slices.Contains(s.cfg.Node.LinkedOwnDevices(), from) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offers[from] = offer
}

// review sends the offers that are due, and starts to follow those that have come.
func (s *importSync) review() {
	s.sendOffers()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.offers) == 0 || s.isRunning.Swap(true) {
		return
	}
	offers := s.offers
	s.offers = map[demes.DeviceID]*wire.ImportOffer{}
	s.work.group.Go(func() {
		defer s.isRunning.Store(false)
		for from, offer := range offers {
			s.follow(from, offer)
		}
	})
}

func (s *importSync) sendOffers() {
	offer := s.ownOffer()
	if len(offer.GetImports()) == 0 {
		clear(s.sent)
		return
	}
	own, version := s.cfg.Node.LinkedOwnDevices(), demes.Sum(wire.Marshal(offer))
	maps.DeleteFunc(s.sent, func(d demes.DeviceID, last sentOffer) bool {
		return last.version != version || !slices.Contains(own, d)
	})
	for _, d := range own {
		if last := s.sent[d]; time.Since(last.at) >= last.pause {
			s.sent[d] = sentOffer{version, time.Now(), offerBackoff.Next(last.pause)}
			s.cfg.Node.Send(d, &wire.AccountNews{ImportOffer: offer})
		}
	}
}

func (s *importSync) ownOffer() *wire.ImportOffer {
	offer, all := &wire.ImportOffer{}, s.cfg.Imports.UnsharedImports()
	byID := func(a, b demes.ChatID) int { return slices.Compare(a[:], b[:]) }
	for _, chat := range slices.SortedFunc(maps.Keys(all), byID) {
		for _, id := range all[chat] {
			offer.Imports = append(offer.Imports, &wire.ImportOffer_Import{Chat: chat[:], Id: id[:]})
		}
	}
	return offer
}

func (s *importSync) follow(from demes.DeviceID, offer *wire.ImportOffer) {
	for _, one := range offer.GetImports() {
		chat := chatOf(one.GetChat())
		err := s.fetch(s.work.ctx, from, chat, wire.HashOf(one.GetId()))
		if err != nil && s.work.ctx.Err() == nil {
			s.cfg.Log.Warn("an import of another device is not copied yet", "chat", chat.Short(), "from", from.Short(), "err", err)
		}
	}
}

// fetch copies an import, if this device lacks it.
func (s *importSync) fetch(ctx context.Context, from demes.DeviceID, chat demes.ChatID, id demes.Hash) error {
	select {
	case s.fetching <- struct{}{}:
		defer func() { <-s.fetching }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if lacks, err := s.cfg.Imports.LacksImport(ctx, chat, id); !lacks {
		return err
	}
	ctx, cancel := context.WithCancel(ctx) // closes the stream
	defer cancel()
	bundle, err := s.cfg.Chats.Fetch(ctx, from, chat, &wire.MoveFetch{Import: id[:]})
	if err != nil {
		return err
	}
	return s.cfg.Chats.AddImport(ctx, chat, id, bundle)
}
