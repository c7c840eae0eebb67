package wake

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/push"
)

// maxCorrections bounds the corrections in a push, which also has to fit an excerpt.
const maxCorrections = 10

// directory lets each chat of a server use the subscriptions and counts of the others, and sums up
// their results. The chats persist them. It is safe for concurrent use.
type directory struct {
	mu    sync.Mutex
	chats map[demes.ChatID]listing
}

type listing struct {
	version       int
	subscriptions map[demes.DeviceID]push.Lasting

	resultsVersion int
	results        map[demes.DeviceID]demes.PushResultView

	revision    int
	corrections map[demes.DeviceID]push.Correction
}

// update copies a chat's subscriptions if they have changed.
func (dir *directory) update(c *chat.Chat) {
	id, version := c.Facts().ChatID(), c.Pushes().Version()
	dir.mu.Lock()
	defer dir.mu.Unlock()
	if c.Facts().Gone() {
		delete(dir.chats, id)
		return
	}
	if dir.chats == nil {
		dir.chats = map[demes.ChatID]listing{}
	}
	one, isListed := dir.chats[id]
	if !isListed || one.version != version {
		one.version, one.subscriptions = version, c.Pushes().Lasting()
	}
	if version := c.Pushes().ResultsVersion(); !isListed || one.resultsVersion != version {
		one.resultsVersion, one.results = version, c.Pushes().Results()
	}
	if revision := c.Pushes().Revision(); !isListed || one.revision != revision {
		one.revision, one.corrections = revision, c.Pushes().Corrections()
	}
	dir.chats[id] = one
}

// corrections returns those for a browser's push in a chat: that chat's own, and then the newest of the others.
func (dir *directory) corrections(d demes.DeviceID, in demes.ChatID) []push.Correction {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	var own, others []push.Correction
	for id, chat := range dir.chats {
		one, has := chat.corrections[d]
		switch {
		case has && id == in:
			own = append(own, one)
		case has:
			others = append(others, one)
		}
	}
	slices.SortFunc(others, func(a, b push.Correction) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Chat, b.Chat)) })
	all := append(own, others...)
	return all[:min(len(all), maxCorrections)]
}

// newestResults returns the answer to each browser's last push, in any chat.
func (dir *directory) newestResults() map[demes.DeviceID]demes.PushResultView {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	newest := map[demes.DeviceID]demes.PushResultView{}
	for _, chat := range dir.chats {
		for d, result := range chat.results {
			if result.At.After(newest[d].At) {
				newest[d] = result
			}
		}
	}
	return newest
}

// PushServices sums up this server's last pushes, sorted by service.
func (s *Service) PushServices() (all []demes.PushServiceView) {
	byService := map[string]demes.PushServiceView{}
	for _, result := range s.directory.newestResults() {
		v := byService[result.Service]
		v.Service = result.Service
		if result.Outcome == demes.PushAccepted {
			v.Working++
		} else {
			v.Failing++
		}
		if result.Outcome != demes.PushAccepted && (v.Failure == nil || result.At.After(v.Failure.At)) {
			v.Failure = &result
		}
		byService[result.Service] = v
	}
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		all = append(all, byService[service])
	}
	return all
}

// find returns a device's newest subscription, with the people whom it has blocked in any chat.
func (dir *directory) find(d demes.DeviceID) (found push.Lasting) {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	for _, chat := range dir.chats {
		one := chat.subscriptions[d]
		found.Blocked = append(found.Blocked, one.Blocked...)
		if one.Since > found.Since {
			found.Subscription, found.Since = one.Subscription, one.Since
		}
	}
	return found
}
