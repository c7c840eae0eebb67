package signin

import (
	"crypto/sha256"
	"slices"
	"sync"
	"time"
)

const (
	// codeLife is how long a browser may take to start and open the page.
	codeLife = 60 * time.Second
	// maxCodes bounds the unused codes. The oldest is evicted.
	maxCodes = 16
	// digestSize is how many bytes of a code's SHA-256 identify it. Other users of the machine can see a digest in
	// the process list, and would have to find a preimage of 80 bits within codeLife.
	digestSize = 10
)

// codes are the single-use codes that a browser exchanges for the token, so
// that the token itself never stands in a command line or a history.
type codes struct {
	now func() time.Time

	mu      sync.Mutex
	waiting []waitingCode // oldest first
}

// digest identifies a code without revealing it.
type digest [digestSize]byte

func digestOf(code string) digest {
	hash := sha256.Sum256([]byte(code))
	return digest(hash[:digestSize])
}

type waitingCode struct {
	hash  digest
	until time.Time
	maker *Grant
}

func (c *codes) add(maker *Grant) string {
	code := randomText(16)
	c.allow(digestOf(code), maker)
	return code
}

// allow makes the code with a digest valid, for one use within codeLife.
func (c *codes) allow(hash digest, maker *Grant) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = slices.DeleteFunc(c.waiting, func(known waitingCode) bool { return known.hash == hash })
	if len(c.waiting) >= maxCodes {
		c.waiting = c.waiting[1:]
	}
	c.waiting = append(c.waiting, waitingCode{hash, c.now().Add(codeLife), maker})
}

// redeem consumes a code and returns the grant that created it. It returns nil if the code is unknown, used or
// expired, or if its creator is signed out.
func (c *codes) redeem(code string) *Grant {
	hash, now := digestOf(code), c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, known := range c.waiting {
		if known.hash == hash && now.Before(known.until) && known.maker.Holds() { // of hashes: timing tells nothing of the code
			c.waiting = append(c.waiting[:i:i], c.waiting[i+1:]...)
			return known.maker
		}
	}
	return nil
}
