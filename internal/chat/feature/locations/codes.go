package locations

import (
	"math/bits"
	"strings"

	"github.com/demes-chat/demes"
)

// code describes how a short link spells a place. Each bit of its characters halves the range of the longitude or of the
// latitude, in turn.
type code struct {
	alphabet      string
	latitudeFirst bool
	minLength     int // a shorter code is an area, or a word
}

const alphanumeric = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

var (
	osmCode = code{alphabet: alphanumeric + "_~", minLength: 6}
	ge0Code = code{alphabet: alphanumeric + "-_", minLength: 9, latitudeFirst: true}
	geohash = code{alphabet: "0123456789bcdefghjkmnpqrstuvwxyz", minLength: 7}
)

// decode returns the middle of the cell that text spells. It reports false if text is not such a code.
func (c code) decode(text string) (demes.LocationView, bool) {
	var at demes.LocationView
	next, nextStep, other, otherStep := &at.Longitude, 90.0, &at.Latitude, 45.0
	if c.latitudeFirst {
		next, nextStep, other, otherStep = other, otherStep, next, nextStep
	}
	for _, char := range text {
		digit := strings.IndexRune(c.alphabet, char)
		if digit < 0 {
			return at, false
		}
		for bit := bits.Len(uint(len(c.alphabet)-1)) - 1; bit >= 0; bit-- {
			*next += nextStep * float64(digit>>bit&1*2-1)
			next, nextStep, other, otherStep = other, otherStep, next, nextStep/2
		}
	}
	return at, len(text) >= c.minLength
}
