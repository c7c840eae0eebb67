package push

import (
	"crypto/ecdh"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// The values are those of RFC 8291 §5 and appendix A.
func TestExampleOfRFC8291(t *testing.T) {
	raw := func(text string) []byte {
		decoded, err := base64url.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		return decoded
	}
	own, err := ecdh.P256().NewPrivateKey(raw("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
	if err != nil {
		t.Fatal(err)
	}
	to := Subscription{
		Key:  raw("BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"),
		Auth: raw("BTBZMqHH6r4Tts7J_aSIgg"),
	}
	const want = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_y" +
		"l95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
	body, err := seal(to, own, raw("DGv6ra1nlYgDCS1FRnbzlw"), []byte("When I grow up, I want to be a watermelon"), 0)
	if got := base64url.EncodeToString(body); err != nil || got != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestLongTextsAreCutBetweenLetters(t *testing.T) {
	for _, letter := range []string{"a", "🦆", "<", "\u2028"} {
		long := strings.Repeat(letter, 3000)
		raw := notification{strings.Repeat("c", 64), long, long, "en", true, 0}.encode()
		var got notification
		if err := json.Unmarshal(raw, &got); err != nil || len(raw) > maxPlain || len(raw) < maxPlain*3/4 {
			t.Errorf("%q: %d bytes, %v", letter, len(raw), err)
		}
		for _, text := range []string{got.Title, got.Body} {
			if kept, isCut := strings.CutSuffix(text, "…"); !isCut || !utf8.ValidString(kept) || kept == "" || !strings.HasPrefix(long, kept) {
				t.Errorf("%q is cut to %q", letter, text)
			}
		}
	}
}
