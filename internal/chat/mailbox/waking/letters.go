package waking

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// postedSubscription describes the subscription in this device's last letter.
type postedSubscription struct {
	Hash demes.Hash // zero: there was none
	Gone int        // how many former members the chat had when the subscription was first posted

	IsWithheld bool `json:",omitempty"` // the letter left it to the server
}

// SetSubscription sets the push subscription that this device's letters list. nil means none. isOutdated
// means that the page has yet to replace it.
func (w *Schedule) SetSubscription(s *wire.Subscription, isOutdated bool) (hasChanged bool) {
	var next []byte
	if s != nil {
		next = wire.Marshal(s)
	}
	if bytes.Equal(next, w.own) && isOutdated == w.isOutdated {
		return false
	}
	w.own, w.isOutdated = next, isOutdated
	w.onChanged()
	return true
}

// MustResubscribe reports whether the caller should replace the key of this device's subscription. Either its push
// service has ended it, or a member has left since it was first posted, who could go on sending pushes.
func (w *Schedule) MustResubscribe() bool {
	posted, hash := w.stored.Subscription, hashOrZero(w.own)
	isExposed := posted.Hash == hash && posted.Gone != len(w.facts.State().Gone)
	return w.own != nil && (isExposed || w.ownEnded == hash)
}

// IsSubscribed reports whether this browser wants pushes for the chat, and its subscription is current.
func (w *Schedule) IsSubscribed() bool { return w.own != nil && !w.isOutdated }

// SetServed sets whether the chat's server sends the pushes. The members then get no subscription, and send none.
func (w *Schedule) SetServed(isServed bool) {
	if w.isServed != isServed {
		w.isServed = isServed
		w.onChanged()
	}
}

// IsServed reports whether the chat's server wakes this browser.
func (w *Schedule) IsServed() bool { return w.isServed && w.own != nil }

// handleLapsed records whether this browser's subscription is among those that their services have ended.
func (w *Schedule) handleLapsed(hashes [][]byte) {
	for _, raw := range hashes {
		if w.own != nil && wire.HashOf(raw) == demes.Sum(w.own) {
			w.ownEnded = demes.Sum(w.own)
		}
	}
}

// Compose adds to a letter what this device says about pushes.
func (w *Schedule) Compose(l *wire.LetterBody) {
	l.Subscription, l.Wakes = w.own, w.wakes && w.hasBrowser()
	if w.isServed {
		l.Subscription = nil
	}
	for _, d := range demes.SortedDevices(w.stored.Lapsed) {
		hash := w.stored.Lapsed[d]
		l.Lapsed = append(l.Lapsed, hash[:])
	}
}

func (w *Schedule) hasBrowser() bool {
	for _, m := range w.facts.State().Members {
		if m.IsBrowser() {
			return true
		}
	}
	return false
}

// HasUnposted reports whether Compose has news since the last letter.
func (w *Schedule) HasUnposted() bool {
	next := &wire.LetterBody{}
	w.Compose(next)
	posted := w.stored.Subscription
	return posted.Hash != hashOrZero(w.own) || posted.IsWithheld != w.IsServed() || w.stored.NewsPosted != newsHash(next)
}

// Posted records a letter that a relay has accepted.
func (w *Schedule) Posted(l *wire.LetterBody) {
	hash := hashOrZero(l.GetSubscription())
	isWithheld := w.IsServed() && len(l.GetSubscription()) == 0
	if isWithheld { // an earlier letter may have listed it, so a removal still replaces it
		hash = demes.Sum(w.own)
	}
	if hash != w.stored.Subscription.Hash {
		w.stored.Subscription = postedSubscription{Hash: hash, Gone: len(w.facts.State().Gone)}
	}
	w.stored.Subscription.IsWithheld = isWithheld
	w.stored.NewsPosted = newsHash(l)
	w.Add(l.GetEvents())
}

func newsHash(l *wire.LetterBody) demes.Hash {
	if !l.GetWakes() && len(l.GetLapsed()) == 0 {
		return demes.Hash{}
	}
	return demes.Sum(wire.Marshal(&wire.LetterBody{Wakes: l.GetWakes(), Lapsed: l.GetLapsed()}))
}

func hashOrZero(raw []byte) demes.Hash {
	if len(raw) == 0 {
		return demes.Hash{}
	}
	return demes.Sum(raw)
}
