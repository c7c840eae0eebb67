package nostr

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	dialTimeout = 15 * time.Second
	infoTimeout = 2 * time.Second // how much longer than the WebSocket the relay's NIP-11 document may take
	infoTTL     = 24 * time.Hour  // how long that document is cached
	maxInfo     = 64 << 10        // bytes of the document, and of HTTP headers
	userAgent   = "DeMes"
)

// dial opens a WebSocket to the relay, and concurrently refetches its NIP-11 information document if the cached
// copy has expired. It fails if the document lists requirements that this client cannot meet, such as payment.
func (r *relay) dial(ctx context.Context) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	fetched := make(chan struct{})
	go func() {
		defer close(fetched)
		r.refreshInfo(ctx)
	}()
	hostClock := make(chan clock, 1)
	go func() { hostClock <- r.client.timeSource.read(ctx) }()
	socket, answer, err := dialSocket(ctx, r.url, r.client.http)
	arrived := wallClock()
	if answer != nil {
		signal(fetched).wait(ctx, infoTimeout)
	}
	fallback := <-hostClock
	cancel()
	<-fetched

	advertised := r.info.Limits
	r.client.locked(func() {
		if r.isKnown() { // it may have letters, so read it, and let its responses decide about posting
			advertised = withoutWritePolicy(advertised)
		}
	})
	if why := checkUsable(advertised); why != nil {
		r.info, r.infoAt = nip01.Info{}, time.Time{}
		if err == nil {
			socket.close()
		}
		return nil, why
	}
	if err != nil {
		if answer != nil {
			err = errorFromHTTP(answer)
		}
		return nil, err
	}
	limits := newLimits(advertised)
	if r.oneAuthor {
		limits.authors = 1
	}
	if r.crowded {
		limits.queries = 1
	}
	relayClock := newClock(answer.Header, arrived)
	if relayClock.isBlind() {
		relayClock = fallback
	}
	c := newConn(r.url, socket, limits, relayClock)
	c.pingsByQuery = r.client.browser
	c.keepsForever = r.info.LacksExpiry()
	r.client.locked(func() { r.difficulty = max(0, advertised.ProofOfWork) })
	return c, nil
}

// refreshInfo fetches the relay's NIP-11 information document, unless the cached copy is younger than infoTTL. A
// relay need not have such a document.
func (r *relay) refreshInfo(ctx context.Context) {
	if time.Since(r.infoAt) < infoTTL {
		return
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http"+strings.TrimPrefix(r.url, "ws"), nil)
	if err != nil {
		return
	}
	request.Header = http.Header{"Accept": {"application/nostr+json"}, "User-Agent": {userAgent}}
	answer, err := r.client.http.Do(request)
	if err != nil {
		return
	}
	defer answer.Body.Close()
	document, err := io.ReadAll(io.LimitReader(answer.Body, maxInfo))
	if err != nil || answer.StatusCode >= 500 || answer.StatusCode == http.StatusTooManyRequests {
		return
	}
	r.info, r.infoAt = nip01.Info{}, time.Now()
	if answer.StatusCode == http.StatusOK {
		_ = json.Unmarshal(document, &r.info) // a field of the wrong type leaves the others usable
	}
}
