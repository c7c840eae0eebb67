package courier

import (
	"log/slog"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// values is a store that has only a profile's values.
type values struct {
	Store
	all map[storekey.Profile][]byte
}

func (v values) Value(key storekey.Profile) ([]byte, error) { return v.all[key], nil }

func (v values) SetValue(key storekey.Profile, data []byte) error {
	v.all[key] = data
	return nil
}

func TestNoRefusesTheDHTAndAnEarlierNoIsAskedAgain(t *testing.T) {
	store := values{all: map[storekey.Profile][]byte{valueConsent: {0}}}
	open := func() *Mailboxes {
		return Open(Config{Options: Options{Possible: true}, Store: store, Wake: func() {}, Log: slog.New(slog.DiscardHandler)})
	}
	if s := open().FillSettings(demes.NetworkSettings{}); s.MailboxesAsked || s.Mailboxes {
		t.Errorf("after an earlier release's No: %+v, want an open question", s)
	}
	usesDHT := true
	err := open().ApplySettings(demes.NetworkChange{Mailboxes: new(false)}, func(c demes.NetworkChange) error {
		usesDHT = c.DHT == nil || *c.DHT
		return nil
	})
	if err != nil || usesDHT {
		t.Errorf("after No, the DHT is used: %t, %v", usesDHT, err)
	}
	if s := open().FillSettings(demes.NetworkSettings{}); !s.MailboxesAsked || s.Mailboxes {
		t.Errorf("after No and a restart: %+v, want an answered question", s)
	}
}
