// Package locations lets members share a place. Such a message is plain text that begins with a geo: address
// (RFC 5870), so every release, export and search has it as it is (spec/contents.md#places).
package locations

import (
	"math"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
)

// Locations shows the places in a chat's messages.
type Locations struct{ feature.Base }

// ShowMessage adds the place, if the message is one.
func (Locations) ShowMessage(v *demes.MessageView, m feature.Message) {
	text := m.Text()
	isGeoURI := len(text) >= 4 && strings.EqualFold(text[:4], "geo:")
	if !isGeoURI || m.Content.GetActivity() != nil || m.Content.GetFile() != nil {
		return
	}
	first, label, _ := strings.Cut(text, "\n")
	if at, found := inGeo(strings.TrimSpace(first)); found {
		at.Label, v.Location = strings.TrimSpace(label), &at
	}
}

// Text returns the message for a place.
func Text(at demes.LocationView) string {
	number := func(degrees float64) string { return strconv.FormatFloat(math.Round(degrees*1e6)/1e6+0, 'f', -1, 64) }
	text := "geo:" + number(at.Latitude) + "," + number(at.Longitude)
	if at.AccuracyM > 0 {
		text += ";u=" + strconv.Itoa(at.AccuracyM)
	}
	return strings.TrimSpace(text + "\n" + at.Label)
}
