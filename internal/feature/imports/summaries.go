package imports

import (
	"maps"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

// summaries caches the manifests of imports. Reading one means parsing the directory of its archive, which a
// search would otherwise do for every import.
type summaries struct {
	mu  sync.Mutex
	all map[importKey]parse.Manifest
}

func (s *summaries) get(key importKey) (m parse.Manifest, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, known = s.all[key]
	return m, known
}

func (s *summaries) put(key importKey, m parse.Manifest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[importKey]parse.Manifest{}
	}
	s.all[key] = m
}

// evict drops the manifests of those imports of a chat whose id satisfies isGone.
func (s *summaries) evict(chat demes.ChatID, isGone func(id string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.all, func(key importKey, _ parse.Manifest) bool { return key.chat == chat && isGone(key.id) })
}
