package push

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/platform/webclient"
)

const (
	// notificationTTL is how long a notification is worth showing, including its time in the queues of this node and
	// the service.
	notificationTTL = 24 * time.Hour
	// requestTimeout bounds one request.
	requestTimeout = 30 * time.Second
	// maxRetryAfter bounds the delay that a service can request.
	maxRetryAfter = time.Hour
	// maxReason bounds how much of a response is read, in bytes.
	maxReason = 200
)

// newClient returns a client that follows no redirect and uses no proxy: either would get around dial.
func (o Options) newClient() *webclient.Client {
	if runtime.GOOS == "js" {
		return nil
	}
	transport := o.Transport
	if transport == nil {
		transport = &http.Transport{DialContext: o.dial, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: 16 << 10}
	}
	return webclient.Wrap(&http.Client{
		Transport: transport, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	})
}

// pushResult is the outcome of one request to a push service.
type pushResult struct {
	status int           // 0: the service was not reached
	wait   time.Duration // that the service asks for
	err    error         // nil: the service has accepted the push
}

// isGone reports whether the subscription has ended (RFC 8030 §7.3).
func (a pushResult) isGone() bool {
	return a.status == http.StatusNotFound || a.status == http.StatusGone
}

// isTransient reports whether a retry of the failed push may succeed.
func (a pushResult) isTransient() bool {
	switch a.status {
	case 0, http.StatusTooManyRequests, http.StatusRequestTimeout:
		return true
	}
	return a.status >= 500
}

// retryDelay returns how long to wait after so many temporary failures in a row, of which a is the last. It returns 0
// if a is none.
func (a pushResult) retryDelay(failures int) time.Duration {
	if a.err == nil || !a.isTransient() {
		return 0
	}
	return max(a.wait, pushBackoff.Delay(failures-1))
}

// post hands a notification of a chat to the browser's service.
func post(ctx context.Context, client *webclient.Client, by *signer, to Subscription, chat string, plain []byte, ttl time.Duration) pushResult {
	body, err := encrypt(to, plain)
	if err != nil {
		return pushResult{err: err}
	}
	return send(ctx, client, by, message{endpoint: to.Endpoint, topic: topic(to, chat), ttl: ttl, body: body})
}

// message is a push.
type message struct {
	endpoint string
	topic    string // it replaces a push with the same one that still waits at the service
	ttl      time.Duration
	body     []byte // encrypted; may be empty
}

// send signs an urgent push, and hands it to its service (RFC 8030 §5).
func send(ctx context.Context, client *webclient.Client, by *signer, m message) pushResult {
	authorization, err := by.authorization(Origin(m.endpoint))
	if err != nil {
		return pushResult{err: err}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, m.endpoint, bytes.NewReader(m.body))
	if err != nil {
		return pushResult{err: withoutEndpoint(err)}
	}
	h := request.Header
	h.Set("Authorization", authorization)
	h.Set("Urgency", "high")                                                  // others wait until the phone wakes up by itself
	h.Set("TTL", strconv.Itoa(max(1, int(m.ttl.Round(time.Hour).Seconds())))) // Apple refuses 0
	if !throttlesTopics(request.URL.Hostname()) {
		h.Set("Topic", m.topic)
	}
	if len(m.body) > 0 {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Encoding", "aes128gcm")
	}
	response, err := client.Do(request)
	if err != nil {
		return pushResult{err: withoutEndpoint(err)}
	}
	defer response.Body.Close()
	return readResult(response)
}

func readResult(response *http.Response) pushResult {
	reason, _ := io.ReadAll(io.LimitReader(response.Body, maxReason)) // the status says enough
	a := pushResult{status: response.StatusCode, wait: retryAfter(response.Header.Get("Retry-After"))}
	if a.status/100 != 2 {
		a.err = errors.New(strings.TrimSpace(fmt.Sprintf("status %d %s", a.status, printable(reason))))
	}
	return a
}

// topic lets a chat's push replace the one that still waits at the service. It names no chat, and
// differs between browsers. Apple takes only what decodes as base64, so it has 32 letters and digits.
func topic(to Subscription, chat string) string {
	mac := hmac.New(sha256.New, to.Auth)
	mac.Write([]byte("DeMes 1 push topic\x00" + chat))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// throttlesTopics reports whether a service is Google's. It passes 20 pushes with a topic, and then
// one in three minutes, and keeps only four topics for a device that is offline.
func throttlesTopics(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return strings.HasSuffix(host, ".googleapis.com") || strings.HasSuffix(host, ".google.com")
}

// retryAfter parses a Retry-After header, which holds seconds or a date.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if at, err := http.ParseTime(header); err == nil {
		return min(time.Until(at), maxRetryAfter)
	}
	return 0
}

// withoutEndpoint strips the endpoint URL from an error: it is a secret, and errors are logged.
func withoutEndpoint(err error) error {
	if named, is := errors.AsType[*url.Error](err); is {
		return named.Err
	}
	return err
}

// printable returns only the visible ASCII characters of a service's response.
func printable(said []byte) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, string(said))
}
