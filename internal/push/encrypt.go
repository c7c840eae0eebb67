package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

const (
	saltSize   = 16
	authSize   = 16
	pointSize  = 65 // an uncompressed point of P-256
	tagSize    = 16
	recordSize = 4096
	// lastRecord ends the text of the only record, before its padding (RFC 8188 §2).
	lastRecord = 2

	// bodySize is the size of every push, so that it says nothing about the text. It is half of
	// what a service must accept (RFC 8030 §7.2): some encode it again for a phone's system.
	bodySize = 2048
	// maxPlain is the longest text that fits.
	maxPlain = bodySize - (saltSize + 4 + 1 + pointSize) - 1 - tagSize
)

// encrypt returns the body of a push, of bodySize bytes, that only the subscribed browser can read.
func encrypt(to Subscription, plain []byte) ([]byte, error) {
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make key: %w", err)
	}
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // crypto/rand.Read never fails
	return seal(to, own, salt, plain, maxPlain-len(plain))
}

// seal encrypts a text and some padding as one record (RFC 8291 §3.4 and §4).
func seal(to Subscription, own *ecdh.PrivateKey, salt, plain []byte, padding int) ([]byte, error) {
	theirs, err := ecdh.P256().NewPublicKey(to.Key)
	if err != nil {
		return nil, fmt.Errorf("read the browser's key: %w", err)
	}
	shared, err := own.ECDH(theirs)
	if err != nil {
		return nil, fmt.Errorf("agree on a secret: %w", err)
	}
	public := own.PublicKey().Bytes()
	secret := derive(shared, to.Auth, "WebPush: info\x00"+string(to.Key)+string(public), 32)
	block, err := aes.NewCipher(derive(secret, salt, "Content-Encoding: aes128gcm\x00", 16))
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	header := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordSize), []byte{pointSize}, public)
	record := slices.Concat(plain, []byte{lastRecord}, make([]byte, padding))
	return gcm.Seal(header, derive(secret, salt, "Content-Encoding: nonce\x00", gcm.NonceSize()), record, nil), nil
}

func derive(secret, salt []byte, info string, size int) []byte {
	key, err := hkdf.Key(sha256.New, secret, salt, info, size)
	if err != nil {
		panic(err) // only for a size that no caller asks for
	}
	return key
}
