package relay

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	// maxMessage holds the largest note of a mailbox, 40 KiB in base64.
	maxMessage = 64 << 10
	// maxPage is how many stored notes one filter returns.
	maxPage = 500
	// maxAscendingBytes ends an ascending page early, so that a device can hold all of it.
	maxAscendingBytes = 4 << 20
	// maxFilters and maxKeys bound one subscription. A device names up to 251 authors.
	maxFilters, maxKeys = 4, 256
	// maxKnown is how many notes a filter can leave out, each by the first knownDigits of its id.
	maxKnown, knownDigits = 512, 16
	// maxID is the length of a subscription's id that NIP-01 allows.
	maxID = 64
	// maxAge is how long a note is stored that asks for no earlier expiry.
	maxAge = 30 * 24 * time.Hour
)

// A key is a note's id or its author.
type key [32]byte

// UnmarshalText accepts only lower-case hex, as NIP-01 demands.
func (k *key) UnmarshalText(text []byte) error {
	raw, _ := hex.DecodeString(string(text)) // what is invalid fails the comparison
	copy(k[:], raw)
	if hex.EncodeToString(k[:]) != string(text) {
		return refusal("invalid: ids and authors are 64 digits of lower-case hex")
	}
	return nil
}

// A refusal is the reason that a client gets, with a prefix of NIP-01.
type refusal string

func (r refusal) Error() string { return string(r) }

// A request is a parsed message of a client.
type request struct {
	verb    string // EVENT, REQ, READ or CLOSE; empty if the message is none of them
	id      string // of the event or the subscription
	event   nip01.Event
	filters []filter
	report  readReport
}

// parseRequest returns as much of the request as its refusal needs, also with an error.
func parseRequest(data []byte) (r request, err error) {
	m := nip01.Decode(data)
	r.verb = m.Text(0)
	switch r.verb {
	case "EVENT":
		if !m.Get(1, &r.event) || r.event.Tags == nil {
			err = refusal("invalid: this is not an event")
		}
		r.id = r.event.ID
	case "REQ":
		r.id = m.Text(1)
		r.filters, err = parseFilters(m[min(2, len(m)):])
	case "READ":
		r.id = m.Text(1)
		isComplete := m.Get(1, &r.report.reader) && m.Get(2, &r.report.until) && m.Get(3, &r.report.authors)
		if !isComplete || len(r.report.authors) > maxKeys {
			err = refusal(fmt.Sprintf("invalid: a report has a device, a time and up to %d authors", maxKeys))
		}
	case "CLOSE":
		r.id = m.Text(1)
	default:
		return request{}, refusal("invalid: a message is a JSON array that begins with EVENT, REQ, READ or CLOSE")
	}
	if r.id == "" || len(r.id) > maxID {
		return request{}, refusal("invalid: an id has 1 to 64 characters")
	}
	return r, err
}

// A filter selects notes. A nil list allows all values.
type filter struct {
	ids, authors []key
	kinds        []int
	since, until int64
	limit        int
	known        []string // sorted
	ascending    bool     // it selects the oldest notes
}

func parseFilters(raw []json.RawMessage) (filters []filter, err error) {
	if len(raw) == 0 || len(raw) > maxFilters {
		return nil, refusal(fmt.Sprintf("invalid: a subscription has 1 to %d filters", maxFilters))
	}
	keys := 0
	for _, one := range raw {
		f, err := parseFilter(one)
		if err != nil {
			return nil, err
		}
		filters = append(filters, f)
		keys += len(f.ids) + len(f.authors) + len(f.kinds)
	}
	if keys > maxKeys {
		return nil, refusal(fmt.Sprintf("invalid: a subscription names at most %d ids, authors and kinds", maxKeys))
	}
	return filters, nil
}

func parseFilter(raw json.RawMessage) (filter, error) {
	f := filter{until: math.MaxInt64, limit: maxPage}
	targets := map[string]any{"ids": &f.ids, "authors": &f.authors, "kinds": &f.kinds, "since": &f.since, "until": &f.until, "limit": &f.limit, "known": &f.known, "ascending": &f.ascending}
	var fields map[string]json.RawMessage
	if json.Unmarshal(raw, &fields) != nil {
		return f, refusal("invalid: a filter is a JSON object")
	}
	for name, value := range fields {
		if targets[name] == nil {
			return f, refusal("unsupported: a filter can have ids, authors, kinds, since, until, limit, known and ascending")
		}
		if json.Unmarshal(value, targets[name]) != nil {
			return f, refusal("invalid: the filter has a malformed value for " + name)
		}
	}
	// Otherwise a former member could watch when and how much the others write.
	if f.ids == nil && f.authors == nil {
		return f, refusal("blocked: a filter must name authors or ids")
	}
	if len(f.known) > maxKnown {
		return f, refusal(fmt.Sprintf("invalid: a filter leaves out at most %d notes", maxKnown))
	}
	slices.Sort(f.known)
	f.limit = min(max(f.limit, 0), maxPage)
	return f, nil
}

func (f *filter) matches(h header) bool {
	isInTime := f.since <= h.created && h.created <= f.until
	_, isKnown := slices.BinarySearch(f.known, hex.EncodeToString(h.id[:knownDigits/2]))
	return isInTime && !isKnown && allows(f.kinds, nip01.KindNote) && allows(f.ids, h.id) && allows(f.authors, h.author)
}

func allows[T comparable](list []T, value T) bool { return list == nil || slices.Contains(list, value) }

// verifyHandover returns the event as it is stored. now is in Unix seconds.
func verifyNote(e *nip01.Event, now int64) (n note, err error) {
	if e.Kind != nip01.KindNote {
		return n, refusal(fmt.Sprintf("blocked: this relay stores only events of kind %d", nip01.KindNote))
	}
	hasKeys := n.id.UnmarshalText([]byte(e.ID)) == nil && n.author.UnmarshalText([]byte(e.Author)) == nil
	if !hasKeys || !e.Verify() {
		return n, refusal("invalid: the id or the signature is wrong")
	}
	n.created, n.expires = e.CreatedAt, now+int64(maxAge.Seconds())
	if asked, err := strconv.ParseInt(e.Tag("expiration"), 10, 64); err == nil {
		n.expires = min(n.expires, asked)
	}
	if n.expires <= now {
		return n, refusal("invalid: the event has expired")
	}
	array := nip01.Encode(e)
	n.body = array[1 : len(array)-1]
	return n, nil
}
