package sim

import (
	"errors"
	"fmt"
)

// Promise names a promise of spec/promises.md#promises. The failure of its check wraps it,
// so errors.Is(w.Err(), S6) tells whether that check has failed.
type Promise string

// The promises that the simulator checks. Its check of S1 covers S10.
const (
	S1  Promise = "S1"
	S2  Promise = "S2"
	S3  Promise = "S3"
	S4  Promise = "S4"
	S5  Promise = "S5"
	S6  Promise = "S6"
	S8  Promise = "S8"
	S9  Promise = "S9"
	S11 Promise = "S11"
	S12 Promise = "S12"
	S13 Promise = "S13"
	B2  Promise = "B2"
	B5  Promise = "B5"
	B6  Promise = "B6"
	C2  Promise = "C2"
	L7  Promise = "L7"
	L8  Promise = "L8"
	L9  Promise = "L9"
	U1  Promise = "U1"
	C4  Promise = "C4"
	C5  Promise = "C5"
	P1  Promise = "P1"
	P2  Promise = "P2"
	P3  Promise = "P3"
	P4  Promise = "P4"
	P5  Promise = "P5"
)

func (p Promise) Error() string { return string(p) }

// broke reports that the check of a promise has failed. The world stops at its first failure.
// Other promises that break in the same millisecond are reported with it, each once.
func (c *checker) broke(p Promise, format string, args ...any) {
	if c.err == nil || c.failedAt == c.world.now && !errors.Is(c.err, p) {
		c.report(fmt.Errorf("%w: %s", p, fmt.Sprintf(format, args...)))
	}
}

// fail reports a failure that is not a check of one promise.
func (c *checker) fail(format string, args ...any) {
	if c.err == nil {
		c.report(fmt.Errorf(format, args...))
	}
}

func (c *checker) report(failure error) {
	c.failedAt = c.world.now
	c.err = errors.Join(c.err, fmt.Errorf("seed %d at %d ms: %w", c.world.Seed, c.world.now, failure))
}
