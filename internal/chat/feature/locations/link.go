package locations

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// link is the address of a map, and the pins that have been found in it.
type link struct {
	host  string
	path  string
	query url.Values
	pins  []demes.LocationView
}

// pinsOf returns the places that the address of a map marks. A view, a search and a route mark none.
func pinsOf(address string) []demes.LocationView {
	if !strings.HasPrefix(strings.ToLower(address), "http") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return nil
	}
	l := &link{host: u.Hostname(), path: u.Path, query: parseQuery(u.RawQuery)}
	if l.startsElsewhere("origin", "saddr", "waypoints", "waypoint") {
		return nil
	}
	serviceOf(u.Hostname())(l)
	return l.pins
}

// parseQuery parses a query that may have semicolons in its values, or come from the source of a web page.
func parseQuery(raw string) url.Values {
	query, _ := url.ParseQuery(strings.NewReplacer("&amp;", "&", ";", "%3B").Replace(raw)) // it skips what is malformed
	return query
}

// has reports whether one of the parameters has a value.
func (l *link) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return l.query.Get(name) != "" })
}

// startsElsewhere reports whether one of the parameters names a stop before the destination. Without one, a route
// only leads its reader to a place.
func (l *link) startsElsewhere(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return !slices.Contains([]string{"", "current location", "my location"}, strings.ToLower(l.query.Get(name)))
	})
}

// add records a pin if it is valid.
func (l *link) add(at demes.LocationView, valid bool) {
	if valid {
		l.pins = append(l.pins, at)
	}
}

// addParameters records the values of the parameters that are coordinates, latitude first.
func (l *link) addParameters(names ...string) {
	for _, name := range names {
		for _, value := range l.query[name] {
			l.add(inValue(value))
		}
	}
}

// addSearch records a search text that is coordinates. Two whole numbers, such as 12,50, may be anything.
func (l *link) addSearch(texts ...string) {
	for _, text := range texts {
		at, found := inValue(text)
		l.add(at, found && strings.ContainsAny(text, ".°"))
	}
}

// addNamed records a pin whose latitude and longitude are parameters of their own.
func (l *link) addNamed() {
	for _, names := range [][2]string{{"lat", "lon"}, {"lat", "lng"}, {"latitude", "longitude"}} {
		l.add(located(l.query.Get(names[0]), l.query.Get(names[1])))
	}
}

// addMatches records each match of a form with the groups lat and lon.
func (l *link) addMatches(form *regexp.Regexp, text string) {
	for _, match := range form.FindAllStringSubmatch(text, -1) {
		l.add(located(match[form.SubexpIndex("lat")], match[form.SubexpIndex("lon")]))
	}
}

var plainPair = regexp.MustCompile(`^` + decimal + `,` + decimal + `$`)

// inValue parses coordinates in a part of an address. A label in brackets may follow, or a piece of one.
func inValue(value string) (demes.LocationView, bool) {
	value, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimPrefix(value, "loc:"), "("), "(")
	if parts := plainPair.FindStringSubmatch(value); parts != nil {
		return located(parts[1], parts[2])
	}
	return inCoordinates(strings.TrimSuffix(value, ")"))
}
