package devices_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var quiet = slog.New(slog.DiscardHandler)

func now() demes.Now { return demes.Now{Wall: time.Now().UnixMilli()} }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// open opens a profile; an empty one gets a new account.
func open(values profile.Values, name string) devices.Account {
	me := must(profile.Open(values, name, now()))
	return devices.Account{
		Me: me, Names: must(profile.OpenDeviceNames(me, "laptop")), Revocations: must(profile.OpenRevocations(values)),
	}
}

// maker is a device that has made a link.
type maker struct {
	*devices.Linker
	devices.Account
	link string
}

func newMaker(t *testing.T) maker {
	m := maker{Account: open(profile.Draft{}, "Ann")}
	m.Linker = devices.NewLinker(devices.LinkerConfig{
		Values: profile.Draft{}, Account: m.Account, Publish: func(demes.LiveEvent) {}, Now: now, Log: quiet,
		Addresses: func(context.Context) []string { return []string{"/ip4/127.0.0.1/udp/4001/quic-v1"} },
		Chats: func(context.Context) []profile.Return {
			return []profile.Return{{Chat: demes.ChatID{}.String(), Title: "Ducks"}}
		},
	})
	var err error
	if m.link, _, err = m.NewLink(t.Context()); err != nil {
		t.Fatal(err)
	}
	return m
}

// line takes the questions of one device to a maker.
type line struct {
	from demes.DeviceID
	to   maker
}

func (l line) Join(ctx context.Context, _ wire.Target, raw []byte) ([]byte, demes.DeviceID, error) {
	ask := &wire.JoinAsk{}
	err := wire.Unmarshal(raw, ask)
	return wire.Marshal(l.to.HandleRequest(ctx, 0, l.from, "127.0.0.1", ask.GetDevice())), l.to.Me.Device, err
}

// restore uses the maker's link once in a profile.
func (m maker) restore(t *testing.T, values profile.Values) (demes.RestoreView, error) {
	own := open(values, "New")
	return devices.Restore(t.Context(), values, own, line{own.Me.Device, m}, nil, nil, demes.RestoreFrom{Link: m.link})
}

func TestADeviceIsAddedOnceItsCodeIsConfirmed(t *testing.T) {
	ann, values := newMaker(t), profile.Draft{}
	if err := ann.Confirm("123456"); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownDevice}) {
		t.Errorf("confirming before anybody asks: %v", err)
	}
	asked := must(ann.restore(t, values))
	if waits := ann.Pending(); asked.Done || waits == nil || waits.Code != asked.Code || waits.Label != "laptop" {
		t.Fatalf("the new device shows %+v, and the other %+v; want the same code", asked, waits)
	}
	if err := ann.Confirm(asked.Code); err != nil {
		t.Fatal(err)
	}
	if v := must(ann.restore(t, values)); !v.Done || ann.Pending() != nil {
		t.Fatalf("after the confirmation: %+v, and %+v waits", v, ann.Pending())
	}
	added := open(values, "").Me
	if added.Account != ann.Me.Account || added.Name() != "Ann" || added.HasWords() {
		t.Errorf("the new device is %s of %v, with words: %v; want Ann's, without", added.Name(), added.Account, added.HasWords())
	}
	if got := ann.Names.Of(added.Device); got != "laptop" {
		t.Errorf("Ann calls it %q, want laptop", got)
	}
	if raw := string(values[storekey.StoredProfile("returns")]); !strings.Contains(raw, "Ducks") {
		t.Errorf("it returns to %s, want Ducks", raw)
	}
}

func TestALinkIsRefused(t *testing.T) {
	for name, before := range map[string]func(*testing.T, maker){
		"after ten minutes":       func(*testing.T, maker) { time.Sleep(10*time.Minute + time.Second) },
		"to a second device":      func(t *testing.T, m maker) { must(m.restore(t, profile.Draft{})) },
		"after a newer one":       func(t *testing.T, m maker) { _, _, _ = m.NewLink(t.Context()) },
		"if its maker is revoked": func(_ *testing.T, m maker) { _ = m.Revocations.Revoke(sibling(m.Account).Me, m.Me.Cert) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ann := newMaker(t)
				before(t, ann)
				if v, err := ann.restore(t, profile.Draft{}); !errors.Is(err, &demes.Error{Code: demes.CodeRefused}) {
					t.Errorf("got %+v, %v; want a refusal", v, err)
				}
			})
		})
	}
}

func TestARequestShowsItsCodeOnceAndWaits(t *testing.T) {
	ann, me := newMaker(t), open(profile.Draft{}, "New").Me
	var shown []string
	pauses := 0
	added, err := must(devices.NewRequest(ann.link, me.Key, "phone")).Await(t.Context(), line{me.Device, ann}, nil,
		func(code string) { shown = append(shown, code) },
		func(context.Context) error {
			pauses++
			if pauses < 3 {
				return nil
			}
			return ann.Confirm(ann.Pending().Code)
		})
	if err != nil || !ann.Me.Owns(added.GetCert()) || len(shown) != 1 || pauses != 3 {
		t.Errorf("got %v, %v after %d pauses and the codes %q; want a certificate after 3 and one code", added, err, pauses, shown)
	}
}

// sibling makes another device of an account from its words.
func sibling(of devices.Account) devices.Account {
	values, words := profile.Draft{}, strings.Join(must(of.Me.Words()), " ")
	must(devices.Restore(context.Background(), values, open(values, "New"), nil, nil, nil, demes.RestoreFrom{Words: words}))
	return open(values, "")
}

// connect gives each device its News. All are connected, and each knows the chats that it is in.
func connect(t *testing.T, chats ...[]devices.Account) map[demes.DeviceID]*devices.Syncer {
	all := map[demes.DeviceID]*devices.Syncer{}
	for _, own := range slices.Concat(chats...) {
		var in []devices.Members
		for _, chat := range chats {
			members := devices.Members{}
			for _, m := range chat {
				members[m.Me.Device] = m.Me.Cert
			}
			if members[own.Me.Device] != nil {
				in = append(in, members)
			}
		}
		all[own.Me.Device] = devices.NewSyncer(devices.SyncerConfig{
			Account: own, Chats: func() []devices.Members { return in }, Revoked: func() {},
			IsUp: func(demes.DeviceID) bool { return true }, Publish: func(demes.LiveEvent) {}, Log: quiet,
			Send: func(to demes.DeviceID, raw []byte) bool {
				frame := &wire.Frame{}
				if err := wire.Unmarshal(raw, frame); err != nil {
					t.Error(err)
				}
				all[to].HandleUpdate(own.Me.Device, frame.GetNews())
				return true
			},
		})
	}
	for device, news := range all {
		for other := range all {
			if other != device {
				news.Connected(other)
			}
		}
		news.Start()
		t.Cleanup(news.Close)
	}
	return all
}

func TestNewsReachesOnlyWhomItConcerns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bo, cy := open(profile.Draft{}, "Ann"), open(profile.Draft{}, "Bo"), open(profile.Draft{}, "Cy")
		phone, lost := sibling(ann), sibling(ann)
		news := connect(t, []devices.Account{ann, phone, bo}, []devices.Account{lost, bo}, []devices.Account{bo, cy})
		anns := news[ann.Me.Device]
		time.Sleep(time.Second)
		if got := anns.ReportedDevices(); len(got) != 1 || wire.Device(got[0].GetDevice()) != lost.Me.Device {
			t.Errorf("Ann hears of %v in other chats, want her lost device", got)
		}
		if err := anns.Revoke(lost.Me.Cert); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for _, who := range []struct {
			name string
			devices.Account
			revoked bool
		}{{"Ann's phone", phone, true}, {"the lost device", lost, true}, {"Bo", bo, true}, {"Cy", cy, false}} {
			if revoked := who.Revocations.Has(ann.Me.Account, lost.Me.Device); revoked != who.revoked {
				t.Errorf("%s knows the revocation: %v, want %v", who.name, revoked, who.revoked)
			}
		}
	})
}
