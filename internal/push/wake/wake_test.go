package wake

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes/internal/storekey"
)

type disk struct{ value []byte }

func (d *disk) Value(storekey.Profile) ([]byte, error) { return d.value, nil }

func (d *disk) SetValue(_ storekey.Profile, value []byte) error {
	d.value = value
	return nil
}

func TestAKeyThatMembersMayHoldIsReplacedOnce(t *testing.T) {
	const oldEndpoint, newEndpoint = "https://push.example/old", "https://push.example/new"
	stored := &disk{[]byte(`{"on":true,"private_key":"AQID","public_key":"BAUG","endpoint":"` + oldEndpoint + `"}`)} // as in 0.0.8
	start := func() *Service {
		s := Open(Config{Store: stored, Browser: true, OnChanged: func() {}})
		t.Cleanup(s.Close)
		return s
	}

	first, err := start().Subscription()
	if err != nil || !first.On || first.Subscribed || first.Key == "BAUG" {
		t.Fatalf("the page is told %+v, %v; want a new key to subscribe with", first, err)
	}
	s := start()
	if got := s.current().subscription(); got.GetEndpoint() != oldEndpoint {
		t.Errorf("until the page has subscribed, servers get %v, want the old subscription", got)
	}
	if err := s.Subscribe(newEndpoint, nil, nil); err != nil {
		t.Fatal(err)
	}

	s = start()
	if view, _ := s.Subscription(); !view.Subscribed || view.Key != first.Key {
		t.Errorf("after two restarts the page is told %+v, want the key %s", view, first.Key)
	}
	if got := s.current().subscription(); got.GetEndpoint() != newEndpoint || bytes.Equal(got.GetKey(), []byte{1, 2, 3}) {
		t.Errorf("servers get %v, want the new endpoint and key", got)
	}
}
