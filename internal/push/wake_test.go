package push

import (
	"errors"
	"net/http"
	"testing"

	"github.com/demes-chat/demes"
)

// countingTransport answers every request with 201, without a network.
type countingTransport struct{ requests int }

func (c *countingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	c.requests++
	return &http.Response{StatusCode: http.StatusCreated, Body: http.NoBody}, nil
}

func TestAMembersEndpointMustBePublic(t *testing.T) {
	key, err := newKey()
	if err != nil {
		t.Fatal(err)
	}
	transport := &countingTransport{}
	waker := NewWaker(Options{Transport: transport})
	for _, endpoint := range []string{"", "http://push.example/a", "https://localhost/a", "https://127.0.0.1/a", "https://192.168.1.1/a"} {
		if _, isRefused := errors.AsType[*demes.Error](waker.Wake(t.Context(), endpoint, key, nil, nil, "", nil)); !isRefused {
			t.Errorf("%q is not refused", endpoint)
		}
	}
	if waker.Wake(t.Context(), "https://push.example/a", key[1:], nil, nil, "", nil) == nil {
		t.Error("a damaged key is accepted")
	}
	if err := waker.Wake(t.Context(), "https://push.example/a", key, nil, nil, "", nil); err != nil || transport.requests != 1 {
		t.Errorf("%d requests, want only the last one: %v", transport.requests, err)
	}
}
