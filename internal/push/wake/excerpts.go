package wake

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// The page holds the private excerpt key, which its service worker needs. The node signs the public one.

// SetExcerpts persists whether the user wants excerpts, and the key for them, which may be nil. Errors are user-facing.
func (s *Service) SetExcerpts(on bool, key []byte) error {
	if err := s.requireKey(); err != nil {
		return err
	}
	_, err := ecdh.P256().NewPublicKey(key)
	if len(key) > 0 && (err != nil || !on) {
		return demes.Problem(demes.CodeBadInput, "The key for previews is not valid", "")
	}
	return s.update(func(next *state) error {
		next.Excerpts = demes.PreviewsOff
		if on {
			next.Excerpts = demes.PreviewsOn
		}
		switch {
		case len(key) == 0:
			next.ExcerptKey = nil
		case base64.StdEncoding.EncodeToString(key) != next.excerptKey(): // a repetition must not extend its life
			next.ExcerptKey = wire.Marshal(wire.SignExcerptKey(s.cfg.Key, key, s.cfg.Now().Wall+wire.ExcerptKeyTTL))
		}
		return nil
	})
}

// excerptKey returns the public key as base64, or "".
func (now state) excerptKey() string {
	signed := &wire.ExcerptKey{}
	_ = wire.Unmarshal(now.ExcerptKey, signed) // this device has encoded it
	return base64.StdEncoding.EncodeToString(signed.GetKey())
}

// SealExcerpt gives a chat the excerpt of the user's last message if it waits for that, and reports whether it did.
// excerptOf returns false for a message that gets none.
func (s *Service) SealExcerpt(c *chat.Chat, excerptOf func(*chat.Chat, demes.EventID) (wire.Excerpt, bool)) bool {
	id, readers := c.PushMemos().WantedExcerpt()
	if readers == nil {
		return false
	}
	excerpt, ok := excerptOf(c, id)
	if !ok {
		c.PushMemos().SetExcerpts(nil)
		return true
	}
	excerpt.SentMs = s.cfg.Now().Wall
	var key [16]byte
	_, _ = rand.Read(key[:]) // never fails
	sealed, err := wire.SealExcerpts(s.cfg.Key, key, c.Facts().ChatID(), id.Seq, excerpt, readers)
	if err != nil {
		s.cfg.Log.Warn("a message has no preview", "chat", c.Facts().ChatID().Short(), "err", err)
	}
	c.PushMemos().SetExcerpts(sealed)
	return true
}
