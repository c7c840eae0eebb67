package locations

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
)

const decimal = `([-+]?\d{1,3}(?:\.\d+)?)`

var (
	geoForm  = regexp.MustCompile(`(?i)^geo:(?:` + decimal + `,` + decimal + `(?:,[-\d.]+)?)?((?:;[^?\s]*)?)(?:\?(\S*))?$`)
	accuracy = regexp.MustCompile(`(?i);u=(\d{1,7})(?:[.;]|$)`)
)

// inGeo parses a geo: address (RFC 5870). In Android's form, q is the pin or a search, and the coordinates before it
// are only the view.
func inGeo(text string) (demes.LocationView, bool) {
	parts := geoForm.FindStringSubmatch(text)
	if parts == nil {
		return demes.LocationView{}, false
	}
	at, valid := located(parts[1], parts[2])
	if q := parseQuery(parts[4]).Get("q"); q != "" {
		at, valid = inValue(q)
	}
	if u := accuracy.FindStringSubmatch(parts[3]); u != nil {
		at.AccuracyM, _ = strconv.Atoi(u[1]) // it has few digits
	}
	params := strings.ToLower(parts[3])
	return at, valid && strings.Contains(params, "crs=") == strings.Contains(params, "crs=wgs84")
}
