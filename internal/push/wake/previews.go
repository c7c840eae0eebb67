package wake

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// The page holds the private preview key, which its service worker needs. The node signs the public one.

// SetPreviews persists whether the user wants previews, and the key for them, which may be nil. Errors are user-facing.
func (s *Service) SetPreviews(on bool, key []byte) error {
	if err := s.requireKey(); err != nil {
		return err
	}
	_, err := ecdh.P256().NewPublicKey(key)
	if len(key) > 0 && (err != nil || !on) {
		return demes.Problem(demes.CodeBadInput, "The key for previews is not valid", "")
	}
	return s.update(func(next *state) error {
		next.Previews = demes.PreviewsOff
		if on {
			next.Previews = demes.PreviewsOn
		}
		switch {
		case len(key) == 0:
			next.PreviewKey = nil
		case base64.StdEncoding.EncodeToString(key) != next.previewKey(): // a repetition must not extend its life
			next.PreviewKey = wire.Marshal(wire.SignPreviewKey(s.cfg.Key, key, s.cfg.Now().Wall+wire.PreviewKeyTTL))
		}
		return nil
	})
}

// previewKey returns the public key as base64, or "".
func (now state) previewKey() string {
	signed := &wire.PreviewKey{}
	_ = wire.Unmarshal(now.PreviewKey, signed) // this device has encoded it
	return base64.StdEncoding.EncodeToString(signed.GetKey())
}

// SealPreview gives a chat the preview of the user's last message if it waits for that, and reports whether it did.
// previewOf returns false for a message that gets none.
func (s *Service) SealPreview(c *chat.Chat, previewOf func(*chat.Chat, demes.EventID) (wire.Preview, bool)) bool {
	id, readers := c.PushNotes().WantedPreview()
	if readers == nil {
		return false
	}
	preview, ok := previewOf(c, id)
	if !ok {
		c.PushNotes().SetPreviews(nil)
		return true
	}
	preview.SentMs = s.cfg.Now().Wall
	var key [16]byte
	_, _ = rand.Read(key[:]) // never fails
	sealed, err := wire.SealPreviews(s.cfg.Key, key, c.Facts().ChatID(), id.Seq, preview, readers)
	if err != nil {
		s.cfg.Log.Warn("a message has no preview", "chat", c.Facts().ChatID().Short(), "err", err)
	}
	c.PushNotes().SetPreviews(sealed)
	return true
}
