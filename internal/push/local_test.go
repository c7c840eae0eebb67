package push

import (
	"math"
	"testing"

	"github.com/demes-chat/demes"
)

func TestWhatThisComputerHasShownIsPushedOnlyElsewhere(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		here := s.newBrowser()
		local := subscriptionOf(here)
		local.Local = true
		s.must(s.sender.Subscribe("here", local, false))
		s.settled("nothing else can show it")
		s.gets(here, "without a page or a system", "1 Bo: nothing else can show it")
		s.phone.Drain()
		s.settled("shown")
		s.sender.MarkShownLocally(s.chat.String(), math.MaxUint64)
		s.gets(here, "after the system has shown it")
		s.gets(s.phone, "on another screen", "1 Bo: shown")
	})
}

func TestHiddenTextIsNotPushed(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		_, err := s.ann.ChangeNotifySettings(demes.NotifyChange{Show: new(demes.ShowName)})
		s.must(err)
		s.settled("a secret")
		s.gets(s.phone, "with names only", "1 Bo: ")
	})
}
