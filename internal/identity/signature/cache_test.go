package signature

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"
)

// signedBy returns a message with its signature by the key that seed selects.
func signedBy(seed byte, message string) Signed {
	key := ed25519.NewKeyFromSeed(number(seed))
	return Signed{Key: key.Public().(ed25519.PublicKey), Message: []byte(message), Signature: ed25519.Sign(key, []byte(message))}
}

func TestCacheChecksASignatureOnce(t *testing.T) {
	var c Cache
	one, two, three := signedBy(1, "one"), signedBy(1, "two"), signedBy(2, "one")
	valid := []bool{c.Valid(one), c.Valid(one)}
	valid = append(valid, c.Check([]Signed{two, one, three}, nil)...)
	valid = append(valid, c.Valid(three))
	if want := (Stats{Checked: 3, Skipped: 3}); slices.Contains(valid, false) || c.Stats() != want {
		t.Errorf("valid: %v, with %+v; want all, with %+v", valid, c.Stats(), want)
	}
}

func TestCacheRefusesWhatResemblesAValidSignature(t *testing.T) {
	good, other := signedBy(1, "one"), signedBy(1, "two")
	for name, bad := range map[string]Signed{
		"another key":                 {signedBy(2, "one").Key, good.Message, good.Signature},
		"another message":             {good.Key, other.Message, good.Signature},
		"another signature":           {good.Key, good.Message, other.Signature},
		"another R":                   {good.Key, good.Message, slices.Concat(other.Signature[:32], good.Signature[32:])},
		"another s":                   {good.Key, good.Message, slices.Concat(good.Signature[:32], other.Signature[32:])},
		"a longer signature":          {good.Key, good.Message, slices.Concat(good.Signature, []byte{0})},
		"a byte moved to the key":     {slices.Concat(good.Key, good.Message[:1]), good.Message[1:], good.Signature},
		"a byte moved to the message": {good.Key[:31], slices.Concat(good.Key[31:], good.Message), good.Signature},
	} {
		for _, c := range []*Cache{{}, nil} {
			for range 2 { // a refusal must not be cached as valid either
				got := c.Check([]Signed{good, bad, other}, nil)
				if !slices.Equal(got, []bool{true, false, true}) || c.Valid(bad) {
					t.Errorf("%s: in a batch %v, alone %v; want only it refused", name, got, c.Valid(bad))
				}
			}
		}
	}
}

func TestCacheEvictsTheOldestSignatures(t *testing.T) {
	var c Cache
	all := make([]equation, 2*generationSize+1)
	for i := range all {
		_, _ = all[i].k.SetBytesModOrder(fmt.Appendf(nil, "%032d", i))
		c.add(&all[i])
	}
	for i := range all {
		if got, want := c.lookUp(&all[i]), i >= generationSize; got != want {
			t.Fatalf("signature %d of %d is cached: %v, want %v", i, len(all), got, want)
		}
	}
}
