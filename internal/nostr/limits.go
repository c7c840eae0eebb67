package nostr

import (
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	pageSize    = 200  // events requested at once
	crowdedPage = 5000 // the same for a single second, which cannot be read in pages
	maxAuthors  = 250  // in one filter: 16 KiB of JSON
	maxQueries  = 4    // boxes that are read from one relay at the same time
	// usualSubscriptions is the subscription limit assumed for a relay that advertises none. Many large relays allow
	// exactly this many.
	usualSubscriptions = 20

	// safeEventSize is small enough that the size cannot be why a relay fails to respond.
	safeEventSize = 5 << 10

	eventEnvelope  = 512 // more than the JSON around an event's content
	filterEnvelope = 256 // more than the JSON around a filter's authors, plus a query's cache-busting author
	authorLength   = 67  // in hex, with quotes and a comma
)

// limits are the tighter of a relay's advertised limits and the client's own. A request has one filter, a short id
// and one tag, which every relay allows.
type limits struct {
	eventSize     int // bytes before base64
	page, crowded int
	authors       int
	queries       int
	listeners     int   // long-lived subscriptions
	known         int   // notes that a query may name to leave them out
	ascending     bool  // a query may ask for the oldest notes
	takesReads    bool  // see Box.ReportRead
	backdate      int64 // seconds; see stamper
}

func newLimits(advertised nip01.Limits) limits {
	within := func(ours, theirs int) int {
		if theirs > 0 {
			return min(ours, theirs)
		}
		return ours
	}
	message := within(maxMessage, advertised.MessageLength)
	content := within(message-eventEnvelope, advertised.ContentLength)
	subscriptions := usualSubscriptions
	if advertised.Subscriptions > 0 {
		subscriptions = advertised.Subscriptions
	}
	l := limits{
		eventSize: min(maxEventSize, content/4*3/paddingStep*paddingStep),
		page:      within(pageSize, advertised.Page),
		crowded:   within(crowdedPage, advertised.Page),
		authors:   min(maxAuthors, (message-filterEnvelope)/authorLength),
		queries:   min(maxQueries, max(1, subscriptions/4)),
		known:     max(0, advertised.Known),
		ascending: advertised.Ascending && advertised.Known > 0,
		backdate:  seconds(maxBackdate),

		takesReads: advertised.Reads,
	}
	l.listeners = subscriptions - l.queries
	if advertised.Oldest > 0 {
		l.backdate = min(l.backdate, advertised.Oldest/2)
	}
	return l
}

// checkUsable returns an error if a relay's advertised limits make it unusable. It rejects relays that require
// payment or too much proof of work, restrict who may post, or allow too small events or too few subscriptions.
func checkUsable(advertised nip01.Limits) error {
	l := newLimits(advertised)
	switch {
	case advertised.PaymentRequired:
		return refusal(wantsPayment)
	case advertised.ProofOfWork > maxDifficulty:
		return refusal(wantsWork)
	case advertised.RestrictedWrites:
		return refusal("The server does not take messages from everybody.")
	case l.eventSize < paddingStep || l.listeners < 1:
		return refusal(tooSmall)
	}
	return nil
}

// withoutWritePolicy returns a relay's advertised limits without the conditions for posting that cannot be met.
func withoutWritePolicy(l nip01.Limits) nip01.Limits {
	l.PaymentRequired, l.RestrictedWrites = false, false
	if l.ProofOfWork > maxDifficulty {
		l.ProofOfWork = 0
	}
	return l
}

// A sizer learns the maximum event size of a relay that does not advertise it. The result expires, because a bad
// link causes the same symptoms.
type sizer struct {
	largest    int
	learned    time.Time
	unanswered int // consecutive large events without a response
}

func (s *sizer) size() int {
	if time.Since(s.learned) < slowdownTTL {
		return s.largest
	}
	return maxEventSize
}

func (s *sizer) recordTooLarge(size int) {
	*s = sizer{largest: max(paddingStep, size/2/paddingStep*paddingStep), learned: time.Now()}
}

// recordNoResponse records that the relay did not respond to a posted event of size bytes. After two such large
// events in a row, it lowers the event size limit to half of size. Some relays disconnect or stay silent instead
// of rejecting an oversized event.
func (s *sizer) recordNoResponse(size int) {
	if size <= safeEventSize {
		return
	}
	s.unanswered++
	if s.unanswered == 2 {
		s.recordTooLarge(size)
	}
}
