package relay

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/time/rate"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

func TestAQueryReturnsTheNewestMatchesFirst(t *testing.T) {
	c := dial(t, startRelay(t, Config{}).url+"/chat/0")
	first := signed(ann, 1, 10)
	for _, e := range []*nip01.Event{signed(ann, 3, 10), first, signed(bo, 4, 10), signed(bo, 2, 10), first} {
		c.mustPost(e)
	}
	for _, one := range []struct {
		filters []any
		want    []int64
	}{
		{[]any{fields{"authors": of(ann, bo, ann)}}, []int64{4, 3, 2, 1}},
		{[]any{fields{"authors": of(ann, bo), "limit": 2}}, []int64{4, 3}},
		{[]any{fields{"authors": of(ann, bo), "since": 2, "until": 3}}, []int64{3, 2}},
		{[]any{fields{"authors": of(ann), "limit": 0}}, nil},
		{[]any{fields{"authors": of(ann), "kinds": []int{1}}}, nil},
		{[]any{fields{"authors": []string{}}}, nil},
		{[]any{fields{"ids": []string{first.ID}}}, []int64{1}},
		{[]any{fields{"ids": []string{first.ID}, "authors": of(bo)}}, nil},
		{[]any{fields{"authors": of(ann)}, fields{"authors": of(ann, bo), "limit": 2}}, []int64{4, 3, 1}},
	} {
		if got := c.subscribe("q", one.filters...); !slices.Equal(got, one.want) {
			t.Errorf("%v finds %v, want %v", one.filters, got, one.want)
		}
	}
}

func TestAChatSeesOnlyItsOwnNotes(t *testing.T) {
	r := startRelay(t, Config{})
	writer, straggler, other := dial(t, r.url+"/chat/0"), dial(t, r.url+"/chat/old"), dial(t, r.url+"/chat2/0")
	straggler.subscribe("live", fields{"authors": of(ann)})
	other.subscribe("live", fields{"authors": of(ann)})
	writer.mustPost(signed(ann, 1, 10))
	var e nip01.Event
	if m := straggler.read(); !m.Get(2, &e) || !e.Verify() {
		t.Errorf("a reader with an old path gets %s", m)
	}
	if got := other.subscribe("q", fields{"authors": of(ann)}); got != nil {
		t.Errorf("another chat gets %v", got)
	}
	wantStatus(t, r.url+"/stranger", http.StatusNotFound)
}

func wantStatus(t *testing.T, url string, want int) {
	t.Helper()
	_, response, err := websocket.Dial(t.Context(), url, nil)
	if response == nil || response.StatusCode != want {
		t.Errorf("%s: %v, want the status %d", url, err, want)
	}
}

func TestARemovedMemberCannotCrowdOutTheOthers(t *testing.T) {
	r := startRelay(t, Config{Quota: 200_000})
	removed := dial(t, r.url+"/chat/0")
	for range maxPoolConnections - 1 {
		dial(t, r.url+"/chat/0")
	}
	wantStatus(t, r.url+"/chat/0", http.StatusTooManyRequests)
	whole, reason := removed.fill(bo, 0)
	if reason != string(errQuota) {
		t.Fatalf("after %d notes: %q", whole, reason)
	}
	for range 5 { // others go too, and each time it fills what it can
		removed.fill(bo, 100*int64(r.generation.Add(1)))
	}
	r.exhaust("/chat/0")
	if got, reason := dial(t, r.url+"/chat/5").fill(ann, 0); got != whole {
		t.Errorf("a member stores %d notes, want %d: %s", got, whole, reason)
	}
}

// exhaust uses up the rates of a path for good.
func (r *testRelay) exhaust(path string) {
	pool, _ := r.grant(path)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rates[pool] = rates{rate.NewLimiter(0, 0), rate.NewLimiter(0, 0)}
}

func badRequests() map[string]string {
	changed := func(sign bool, change func(*nip01.Event)) string {
		e := signed(ann, 1, 10)
		change(e)
		if sign {
			ann.Sign(e)
		}
		return string(nip01.Encode("EVENT", e))
	}
	return map[string]string{
		``: "NOTICE invalid", `{}`: "NOTICE invalid", `["COUNT","a",{}]`: "NOTICE invalid", `["REQ"]`: "NOTICE invalid", `["EVENT",7]`: "NOTICE invalid",
		`["REQ","a"]`: "CLOSED invalid", `["REQ","a",{}]`: "CLOSED blocked", `["REQ","a",null]`: "CLOSED blocked", `["REQ","a",{"authors":null}]`: "CLOSED blocked",
		`["REQ","a",{"authors":["AB"]}]`: "CLOSED invalid", `["REQ","a",{"ids":[],"#e":[]}]`: "CLOSED unsupported",

		string(nip01.Encode("REQ", "a", fields{"authors": slices.Repeat(of(ann), maxKeys+1)})): "CLOSED invalid",

		changed(false, func(e *nip01.Event) { e.Content = "other" }):        "OK invalid",
		changed(true, func(e *nip01.Event) { e.Kind = 1 }):                  "OK blocked",
		changed(true, func(e *nip01.Event) { e.Tags = nil }):                "OK invalid",
		changed(true, func(e *nip01.Event) { e.Tags = nip01.ExpiresAt(5) }): "OK invalid",
	}
}

func (c client) wantRefusal(request []byte, want string) {
	c.t.Helper()
	c.write(request)
	m := c.read()
	if got := m.Text(0) + " " + m.Text(max(len(m)-1, 0)); !strings.HasPrefix(got, want+":") {
		c.t.Errorf("%.60s gets %q, want %q", request, got, want)
	}
}

func TestRequestsBeyondTheLimitsAreRefused(t *testing.T) {
	r := startRelay(t, Config{})
	c := dial(t, r.url+"/chat/0")
	for request, want := range badRequests() {
		c.wantRefusal([]byte(request), want)
	}
	for i := range maxSubscriptions {
		if got := c.subscribe(fmt.Sprint(i), fields{"authors": of(ann)}); got != nil {
			t.Fatalf("a refused note is stored: %v", got)
		}
	}
	query := nip01.Encode("REQ", "more", fields{"authors": of(ann)})
	c.wantRefusal(query, "CLOSED blocked")
	c.write(nip01.Encode("CLOSE", "0"))
	c.subscribe("more", fields{"authors": of(ann)})
	r.exhaust("/chat/0")
	c.wantRefusal(query, "CLOSED rate-limited")
	c.wantRefusal(nip01.Encode("EVENT", signed(ann, 1, 10)), "OK rate-limited")
	c.write(nip01.Encode("EVENT", signed(ann, 1, maxMessage)))
	if m := c.read(); m != nil {
		t.Errorf("a message above the limit gets %s, want the end of the connection", m)
	}
}

func TestExpiredNotesGiveTheirSpaceBack(t *testing.T) {
	r := startRelay(t, Config{Quota: 200_000})
	c := dial(t, r.url+"/chat/0")
	whole, _ := c.fill(ann, 0)
	later := time.Now().Add(2 * time.Hour).Unix()
	request, _ := parseRequest(nip01.Encode("REQ", "q", fields{"authors": of(ann)}))
	if found, err := r.store.find("chat", request.filters, later); err != nil || len(found) > 0 {
		t.Errorf("%d expired notes are found: %v", len(found), err)
	}
	if err := r.store.deleteExpired(t.Context(), later); err != nil {
		t.Fatal(err)
	}
	if got, _ := c.fill(ann, 100); got != whole || got == 0 {
		t.Errorf("%d notes fit afterwards, and %d before", got, whole)
	}
}

// The stalled reader is due 150 MB, which no socket buffers.
func TestASlowReaderDelaysNobody(t *testing.T) {
	longtest.OrRace(t)
	r := startRelay(t, Config{})
	writer, stalled, reader := dial(t, r.url+"/chat/0"), dial(t, r.url+"/chat/0"), dial(t, r.url+"/chat/0")
	for i := range maxSubscriptions {
		stalled.subscribe(fmt.Sprint(i), fields{"authors": of(ann)})
	}
	reader.subscribe("live", fields{"authors": of(ann)})
	for i := range int64(150) {
		writer.mustPost(signed(ann, i, 50_000))
		if reader.read().Text(0) != "EVENT" {
			t.Fatalf("the other reader lacks note %d", i)
		}
	}
	for stalled.read() != nil { // it fails unless the relay has ended the connection
	}
}

func FuzzParseRequest(f *testing.F) {
	for request := range badRequests() {
		f.Add([]byte(request))
	}
	f.Add(nip01.Encode("EVENT", signed(ann, 1, 10)))
	f.Add(nip01.Encode("REQ", "a", fields{"authors": of(ann), "kinds": []int{1}, "since": 1, "until": 2, "limit": 3}))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := parseRequest(data)
		if _, isRefusal := err.(refusal); err != nil && !isRefusal || len(r.id) > maxID {
			t.Fatalf("the id is %q, and the error %v", r.id, err)
		}
		for _, one := range r.filters {
			listsAll := one.ids == nil && one.authors == nil
			if listsAll || one.limit < 0 || one.limit > maxPage {
				t.Fatalf("the filter is %+v", one)
			}
		}
		n, invalid := verifyNote(&r.event, 0)
		if err != nil || invalid != nil {
			return
		}
		again, _ := parseRequest(fmt.Appendf(nil, `["EVENT",%s]`, n.body))
		if !again.event.Verify() {
			t.Fatalf("the stored note is invalid: %s", n.body)
		}
	})
}
