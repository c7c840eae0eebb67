package nostr

import "regexp"

// aboutSubscriptions matches the notices with which strfry and nostr-rs-relay refuse a surplus subscription.
var aboutSubscriptions = regexp.MustCompile(`(?i)(too many|maximum) (concurrent |open |active )?(REQ|subscription)`)

// errCrowded ends a connection on which the relay has refused a subscription. The next one runs a single query at a
// time.
var errCrowded = &relayError{state: Limited, detail: wantsLess}

// aboutFilter matches the refusal of a strfry that allows only one author in a filter (requireAuthorOrTag).
var aboutFilter = regexp.MustCompile(`(?i)filter validation failed`)

// errFilter ends a connection on which the relay has refused a filter. The next one names one author in each.
var errFilter = &relayError{state: Refused, detail: "The server has refused a request.", pause: softRefusalDelay}

// handleNotice interprets a NOTICE. Some relays refuse a request only in this way, although a notice does not name
// the request. c.mu must be held.
func (c *conn) handleNotice(text string) {
	c.notice = sanitize(text)
	switch {
	case aboutSubscriptions.MatchString(text):
		// Reconnect, because the refused subscription can be any: strfry may already have sent its EOSE.
		if c.limits.queries > 1 {
			c.fail(errCrowded)
		} else {
			c.fail(&relayError{state: Refused, detail: withQuote(tooSmall, text), pause: softRefusalDelay})
		}
	case aboutFilter.MatchString(text):
		c.fail(errFilter)
	case aboutSize.MatchString(text):
		for id, verdict := range c.pendingOKs {
			delete(c.pendingOKs, id)
			verdict <- errorFromReason(text)
		}
	}
}

// timeoutError returns the error for a request without a response. It quotes the relay's last NOTICE, which may be
// the reason.
func (c *conn) timeoutError() *relayError {
	c.mu.Lock()
	defer c.mu.Unlock()
	return &relayError{state: Unreachable, detail: withQuote("The server does not answer.", c.notice), unanswered: true}
}
