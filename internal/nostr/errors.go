package nostr

import (
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/publicnet"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// Delays before a relay is retried.
const (
	minRetryDelay      = time.Second // doubles with each failure
	maxRetryDelay      = 5 * time.Minute
	maxSleepRetryDelay = 30 * time.Minute // the maximum for a sleeping device
	rateLimitDelay     = time.Minute
	softRefusalDelay   = 10 * time.Minute // the maximum after refusals that may be accidents
	refusalDelay       = 6 * time.Hour    // the maximum after other refusals
	maxRetryAfter      = 24 * time.Hour   // the longest Retry-After that is honored

	maxQuote = 120 // characters of a relay's own text that are shown
)

const (
	wantsPayment = "The server wants payment."
	wantsSignIn  = "The server wants its users to sign in."
	wantsWork    = "The server wants more proof of work than DeMes can spare."
	wantsLess    = "The server has asked to slow down."
	tooSmall     = "The server's limits are too small."
)

var (
	aboutPayment   = regexp.MustCompile(`(?i)\b(pay|paid|payment|sats)\b`)
	aboutSize      = regexp.MustCompile(`(?i)too (large|big|long)|\bsize\b`)
	aboutRateLimit = regexp.MustCompile(`(?i)rate.?limit|too (fast|many|much)|slow down`)
)

// A relayError is the reason why a relay is currently unusable.
type relayError struct {
	state      string
	detail     demes.Words
	reason     demes.RelayReason
	pause      time.Duration // the minimum delay before a retry; for a refusal, the limit of its backoff
	size       bool          // a smaller event might be accepted
	unanswered bool          // the request got no response
	auth       bool          // the request might be accepted after authentication
	difficulty int           // the proof of work with which the event might be accepted
}

func (t *relayError) Error() string { return t.detail.String() }

func refusal(detail demes.Words) *relayError {
	return &relayError{state: Refused, detail: detail, pause: refusalDelay}
}

func outage(detail demes.Words) *relayError { return &relayError{state: Unreachable, detail: detail} }

// classifyError converts any connection error to a relayError, with a relay state and a description for the user.
func classifyError(err error) *relayError {
	if t, is := errors.AsType[*relayError](err); is {
		return t
	}
	if errors.Is(err, publicnet.ErrNotAllowed) {
		// A captive portal resolves all names to its own address for a while.
		return &relayError{state: Refused, detail: "The server's address is not one that this device may contact.", pause: rateLimitDelay}
	}
	if errors.Is(err, publicnet.ErrProxySpelling) {
		return &relayError{state: Unreachable, detail: "The proxy's address is misspelt.", reason: demes.RelayProxyAddress}
	}
	if publicnet.IsProxyError(err) {
		return &relayError{state: Unreachable, detail: "The proxy cannot be used, or does not connect to the server.", reason: demes.RelayProxy}
	}
	if _, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return outage("The server's certificate is not valid.")
	}
	if _, is := errors.AsType[*net.DNSError](err); is {
		return outage("The server's name was not found.")
	}
	return outage("The server cannot be reached.")
}

// errorFromReason converts the reason text of a relay's OK or CLOSED message to a relayError. NIP-01 and NIP-42
// define prefixes for that text, but not all relays use them.
func errorFromReason(reason string) *relayError {
	prefix, _, _ := strings.Cut(reason, ":")
	var t *relayError
	switch {
	case aboutFilter.MatchString(reason):
		return errFilter
	case prefix == "rate-limited":
		t = &relayError{state: Limited, detail: wantsLess, pause: rateLimitDelay}
	case strings.Contains(reason, "auth-required"):
		t = refusal(wantsSignIn)
		t.auth = true
	case prefix == "pow":
		t = refusal(wantsWork)
		t.difficulty = demandedDifficulty(reason)
	case aboutPayment.MatchString(reason):
		t = refusal(wantsPayment)
	case prefix == "blocked", prefix == "banned", prefix == "restricted", prefix == "mute":
		t = refusal("The server does not take messages from DeMes.")
		t.auth = prefix == "restricted"
	case aboutRateLimit.MatchString(reason):
		t = &relayError{state: Limited, detail: wantsLess, pause: rateLimitDelay}
	case prefix == "error", reason == "":
		t = outage("The server has a fault.")
	default:
		t = &relayError{state: Refused, detail: "The server has refused a request.", pause: softRefusalDelay}
	}
	t.size = t.state != Limited && aboutSize.MatchString(reason)
	t.detail = withQuote(t.detail, reason)
	return t
}

// withQuote appends a relay's own text, if there is any, to the sentence detail.
func withQuote(detail demes.Words, text string) demes.Words {
	if words := sanitize(text); words != "" {
		return detail + demes.Wordsf(" The server says: %s", words)
	}
	return detail
}

// errorFromHTTP converts the HTTP response to a failed WebSocket upgrade to a relayError.
func errorFromHTTP(answer *http.Response) *relayError {
	wait := retryAfter(answer.Header)
	switch code := answer.StatusCode; {
	case code == http.StatusTooManyRequests:
		return &relayError{state: Limited, detail: wantsLess, pause: max(wait, rateLimitDelay)}
	case code == http.StatusPaymentRequired:
		return refusal(wantsPayment)
	case code == http.StatusUnauthorized:
		return refusal(wantsSignIn)
	case code == http.StatusForbidden:
		return refusal("The server does not let this device in.")
	case code/100 == 3:
		return &relayError{state: Refused, detail: "The server points to another address, which is not followed.", pause: softRefusalDelay}
	default:
		return &relayError{state: Unreachable, detail: demes.Wordsf("No server answers at this address (HTTP %d).", code), pause: wait}
	}
}

func retryAfter(h http.Header) time.Duration {
	value := h.Get("Retry-After")
	if n, err := strconv.ParseInt(value, 10, 64); err == nil {
		return time.Duration(min(max(n, 0), seconds(maxRetryAfter))) * time.Second
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(h.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(at.Sub(now), 0), maxRetryAfter)
}

// sanitize makes text from a relay safe to display: it collapses spaces and unprintable characters, and truncates
// the text to maxQuote characters.
func sanitize(words string) string {
	words = strings.Join(strings.FieldsFunc(words, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	if runes := []rune(words); len(runes) > maxQuote {
		return string(runes[:maxQuote]) + "…"
	}
	return words
}

// backoff returns the exponential reconnect delay after the given number of consecutive failures. It has jitter,
// so that a relay's clients do not all reconnect at once, and a higher cap if the device is asleep.
func backoff(failures int, asleep bool) time.Duration {
	longest := maxRetryDelay
	if asleep {
		longest = maxSleepRetryDelay
	}
	pause := timing.Backoff[time.Duration]{Min: minRetryDelay, Max: longest}.Delay(failures)
	return pause/2 + rand.N(pause/2)
}
