package p2p

import (
	"errors"
	"sync"
	"testing"

	"github.com/demes-chat/demes"
)

// values is a profile in memory.
type values struct{ sync.Map }

func (v *values) Value(name string) ([]byte, error) {
	kept, _ := v.Load(name)
	data, _ := kept.([]byte)
	return data, nil
}

func (v *values) SetValue(name string, data []byte) error {
	v.Store(name, data)
	return nil
}

func TestSettingsAreKept(t *testing.T) {
	cfg := Config{DHT: []string{"dht.example.org:6881"}, Values: &values{}}
	want := func(when string, cfg Config, want demes.NetworkSettings) {
		t.Helper()
		if got := openSettings(cfg).get(); got != want {
			t.Errorf("%s: %+v, want %+v", when, got, want)
		}
	}
	want("at first", cfg, demes.NetworkSettings{DHT: true, PortMapping: true})
	flags := Config{NoPortMapping: true, Values: cfg.Values}
	want("with flags", flags, demes.NetworkSettings{DHTFixed: true, PortMappingFixed: true})
	if err := openSettings(flags).change(demes.NetworkChange{PortMapping: new(true)}); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
		t.Errorf("turning on against a flag: %v", err)
	}
	if err := openSettings(flags).change(demes.NetworkChange{DHT: new(false)}); err != nil {
		t.Fatal(err)
	}
	want("the DHT was turned off", cfg, demes.NetworkSettings{PortMapping: true})
	_ = cfg.Values.SetValue(valueSettings, []byte(`{"dht":fa`))
	want("damaged", cfg, demes.NetworkSettings{})
}
