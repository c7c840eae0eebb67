package metadata

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAReceivedAddressCountsOnlyInItsNormalizedForm(t *testing.T) {
	const earlier = "https://earlier.example/"
	change := func(address string) feature.Change {
		says := wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_WebApp{WebApp: address}})
		return feature.Change{Entry: journal.Entry{Event: &demes.Event{}}, Says: says}
	}
	for received, want := range map[string]string{
		"https://chat.example.org/":      "https://chat.example.org/",
		"":                               "",
		"javascript:alert(1)":            earlier,
		"http://chat.example.org/":       earlier,
		"https://Chat.Example.org":       earlier,
		"https://chat.example.org/#x":    earlier,
		"https://chat.example.org/app/":  earlier,
		"https://bank.example@evil.org/": earlier,
		"https://ch\u0430t.example.org/": earlier,
	} {
		if got, _ := (&Metadata{board: map[part]posting{}}).With([]feature.Change{change(earlier), change(received)}).WebApp(); got != want {
			t.Errorf("after %q the address is %q, want %q", received, got, want)
		}
	}
}
