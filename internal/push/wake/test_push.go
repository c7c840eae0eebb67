package wake

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// testTimeout is how long a test waits for a chat that can ask its server, in ms.
const testTimeout = 60_000

// test is the user's request for one push from each server.
type test struct {
	until int64 // Mono ms
	asked []demes.DeviceID
}

// Test asks each server for a push. ChatView.LastPush reports the answer. Errors are user-facing.
func (s *Service) Test() error {
	if err := s.requireKey(); err != nil {
		return err
	}
	if s.current().Endpoint == "" {
		return demes.Problem(demes.CodeWrongPhase, "Notifications are off in this browser", "")
	}
	s.mu.Lock()
	s.test = test{until: s.cfg.Now().Mono + testTimeout}
	s.mu.Unlock()
	s.Notify()
	return nil
}

// claimTest has a chat ask its server for the test, unless another chat has. It reports whether it does.
func (s *Service) claimTest(c *chat.Chat) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.test.until == 0 || s.cfg.Now().Mono > s.test.until {
		return false
	}
	server := c.PushMemos().Tester()
	if server.IsZero() || slices.Contains(s.test.asked, server) {
		return false
	}
	s.test.asked = append(s.test.asked, server)
	c.PushMemos().RequestTest()
	return true
}
