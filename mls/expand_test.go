package mls

import (
	"bytes"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"testing"
)

func TestExpandShortIsHKDF(t *testing.T) {
	for size := range maxShortInfo + 1 {
		for length := range sha256.Size + 1 {
			secret, info := make([]byte, sha256.Size), make([]byte, size)
			rand.Read(secret)
			rand.Read(info)
			want, err := hkdf.Expand(sha256.New, secret, string(info), length)
			if got := expandShort(secret, info, length); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("secret %x, info %x: got %x, want %x, %v", secret, info, got, want, err)
			}
		}
	}
}
