package relay

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

func TestAQueryLeavesOutKnownNotes(t *testing.T) {
	c := dial(t, startRelay(t, Config{}).url+"/chat/0")
	ids := map[int64]string{}
	for created := int64(1); created <= 6; created++ {
		e := signed(ann, created, 10)
		c.mustPost(e)
		ids[created] = e.ID[:knownDigits]
	}
	descending := []string{ids[6], ids[5], ids[3]}
	slices.Sort(descending)
	slices.Reverse(descending)
	for _, one := range []struct {
		filter fields
		want   []int64
	}{
		{fields{"known": descending}, []int64{4, 2, 1}},
		{fields{"known": descending, "limit": 2}, []int64{4, 2}}, // a short page would pass for the last one
		{fields{"known": []string{"", "no hex", ids[6][:knownDigits-1]}}, []int64{6, 5, 4, 3, 2, 1}},
		{fields{"known": slices.Repeat([]string{ids[1]}, maxKnown)}, []int64{6, 5, 4, 3, 2}},
	} {
		one.filter["authors"] = of(ann)
		if got := c.subscribe("q", one.filter); !slices.Equal(got, one.want) {
			t.Errorf("%.200v finds %v, want %v", one.filter, got, one.want)
		}
	}
	c.wantRefusal(nip01.Encode("REQ", "q", fields{"authors": of(ann), "known": slices.Repeat([]string{ids[1]}, maxKnown+1)}), "CLOSED invalid")
}

var boxSecret = nostr.Secret{1}

// visit has a new client read a box from a cursor to its end. Then it posts some letters.
func visit(t *testing.T, url string, since map[string]int64, posts ...string) (letters []string, cursor map[string]int64) {
	t.Helper()
	client := nostr.New(nostr.Config{Local: true})
	defer client.Close()
	b := client.Open([]string{url}, []nostr.Secret{boxSecret}, since)
	for limit, isRead := time.After(time.Minute), false; !isRead; {
		select {
		case <-b.Updates():
		case <-limit:
			t.Fatalf("the box is not read: %v", b.States())
		}
		batch := b.Drain()
		for _, l := range batch.Letters {
			letters = append(letters, string(l.Body))
		}
		cursor, isRead = batch.Cursor, batch.CaughtUp
	}
	for _, letter := range posts {
		if err := b.Post(t.Context(), boxSecret, []byte(letter)); err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(letters)
	return letters, cursor
}

func boxURL(server string) string { return "ws" + strings.TrimPrefix(server, "http") + "/chat/0" }

func TestAClientGetsOnlyWhatIsNewInItsOverlap(t *testing.T) {
	url := boxURL(startRelay(t, Config{}).url)
	var cursor map[string]int64
	for i, news := range [][]string{{"a", "b"}, {"c"}, nil} {
		visit(t, url, nil, news...)
		var got []string
		got, cursor = visit(t, url, cursor)
		if !slices.Equal(got, news) {
			t.Errorf("visit %d brings %q, want %q", i, got, news)
		}
	}
}

func TestAClientNamesNoNotesToARelayThatDoesNotAdvertiseThat(t *testing.T) {
	r := startRelay(t, Config{})
	public := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Upgrade") == "" {
			_, _ = w.Write([]byte("{}")) // the client has left
			return
		}
		r.ServeHTTP(w, request)
	}))
	t.Cleanup(public.Close)
	visit(t, boxURL(r.url), nil, "a")
	_, cursor := visit(t, boxURL(r.url), nil)
	cursor[boxURL(public.URL)] = cursor[boxURL(r.url)]
	if got, _ := visit(t, boxURL(public.URL), cursor); !slices.Equal(got, []string{"a"}) {
		t.Errorf("the overlap has %q, want the letter again", got)
	}
}
