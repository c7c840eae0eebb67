package wake

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxEndpoint is the longest endpoint that a server accepts.
const maxEndpoint = 2048

// authSize is the length of a subscription's authentication secret.
const authSize = 16

// A browser makes its own signing key, and gives it to the servers of its chats with its endpoint.

// Subscription returns the state of this browser's subscription. It creates the key at the first call.
func (s *Service) Subscription() (demes.WakeView, error) {
	if err := s.requireKey(); err != nil {
		return demes.WakeView{}, err
	}
	now := s.current()
	return demes.WakeView{On: now.On, Subscribed: now.isSubscribed(), Key: now.PublicKey, Previews: now.Excerpts, PreviewKey: now.excerptKey()}, nil
}

// Subscribe asks the servers of all chats to wake this browser at an endpoint. p256dh and auth are the browser's keys
// of RFC 8291, which let a push have a body. Errors are user-facing.
func (s *Service) Subscribe(endpoint string, p256dh, auth []byte) error {
	if err := s.requireKey(); err != nil {
		return err
	}
	_, err := ecdh.P256().NewPublicKey(p256dh)
	areKeysValid := len(p256dh)+len(auth) == 0 || err == nil && len(auth) == authSize
	if !areKeysValid || !strings.HasPrefix(endpoint, "https://") || len(endpoint) > maxEndpoint {
		return demes.Problem(demes.CodeBadInput, "The address of the push service is not valid", "")
	}
	return s.update(func(next *state) error {
		if next.NextKey != nil {
			useNextKey(next)
		}
		next.On, next.Endpoint = true, endpoint
		next.P256dh, next.Auth = p256dh, auth
		return nil
	})
}

// Unsubscribe withdraws the subscription, and replaces the key that the servers know.
func (s *Service) Unsubscribe() error {
	if err := s.requireKey(); err != nil {
		return err
	}
	return s.update(func(next *state) error {
		next.On, next.ExcerptKey = false, nil
		return replaceKey(next)
	})
}

// requireKey creates this browser's key unless it exists. It fails on an installed node.
func (s *Service) requireKey() error {
	if !s.cfg.Browser {
		return demes.Problem(demes.CodeNotAllowed, "Only the browser app is notified by a server", "")
	}
	if s.current().PublicKey != "" {
		return nil
	}
	return s.update(func(next *state) error {
		if next.PublicKey != "" { // a concurrent call has created it
			return nil
		}
		return replaceKey(next)
	})
}

// isSubscribed reports whether the page has subscribed with the newest key.
func (now state) isSubscribed() bool { return now.Endpoint != "" && now.NextKey == nil }

// renew has the page replace an encoded subscription, unless it has done so since the chat was given that one.
func (s *Service) renew(spent []byte) {
	isInUse := func(now state) bool {
		return now.isSubscribed() && bytes.Equal(wire.Marshal(now.subscription()), spent)
	}
	if !isInUse(s.current()) {
		return
	}
	s.warnUnlessRenewed(s.update(func(next *state) error {
		if !isInUse(*next) { // the page has just subscribed
			return nil
		}
		return prepareNextKey(next)
	}))
}

// prepareNextKey generates the key with which the page subscribes again. The old subscription stays in use until then,
// because the phone may freeze the page first.
func prepareNextKey(next *state) error {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	next.NextKey, next.IsForServers = key.Bytes(), true
	next.PublicKey = base64.RawURLEncoding.EncodeToString(key.PublicKey().Bytes())
	return nil
}

// replaceKey generates a new key, and drops the old subscription at once.
func replaceKey(next *state) error {
	if err := prepareNextKey(next); err != nil {
		return err
	}
	useNextKey(next)
	return nil
}

// useNextKey drops the old key, with its endpoint and the servers that know it.
func useNextKey(next *state) {
	next.PrivateKey, next.NextKey = next.NextKey, nil
	next.Endpoint, next.Servers = "", nil
}
