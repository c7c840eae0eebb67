package outreach

import (
	"errors"
	"sync"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/netsettings"
	"github.com/demes-chat/demes/internal/storekey"
)

// values is a profile in memory.
type values struct{ sync.Map }

func (v *values) Value(name storekey.Profile) ([]byte, error) {
	kept, _ := v.Load(name)
	data, _ := kept.([]byte)
	return data, nil
}

func (v *values) SetValue(name storekey.Profile, data []byte) error {
	v.Store(name, data)
	return nil
}

func TestSettingsAreKept(t *testing.T) {
	kept := &values{}
	const free, fixed = true, false
	want := func(when string, allowed bool, want demes.NetworkSettings) {
		t.Helper()
		if got := OpenSettings(kept, allowed, allowed).Get(); got != want {
			t.Errorf("%s: %+v, want %+v", when, got, want)
		}
	}
	want("at first", free, demes.NetworkSettings{DHT: true, PortMapping: true})
	want("with flags", fixed, demes.NetworkSettings{DHTFixed: true, PortMappingFixed: true})
	if err := OpenSettings(kept, fixed, fixed).Change(demes.NetworkChange{PortMapping: new(true)}); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
		t.Errorf("turning on against a flag: %v", err)
	}
	if err := OpenSettings(kept, fixed, fixed).Change(demes.NetworkChange{DHT: new(false)}); err != nil {
		t.Fatal(err)
	}
	want("the DHT was turned off", free, demes.NetworkSettings{PortMapping: true})
	_ = kept.SetValue(netsettings.Key, []byte(`{"dht":fa`))
	want("damaged", free, demes.NetworkSettings{})
}
