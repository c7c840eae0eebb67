package locations

import (
	"math"
	"regexp"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
)

// samePlace is by how many degrees two spellings of one place may differ through rounding: about 50 m.
const samePlace = 0.0005

var (
	errNoPin = demes.Problem(demes.CodeBadInput, "This link has no coordinates of a pin",
		"Short links, routes, searches and views of a map have none, and DeMes asks no map service. "+howToCopy)
	errNoPlace  = demes.Problem(demes.CodeBadInput, "This is not a place", "Paste the link of a map, or latitude and longitude, such as 52.52, 13.40.")
	errSeveral  = demes.Problem(demes.CodeBadInput, "These are several places", "Paste only the one that you mean.")
	errEastWest = demes.Problem(demes.CodeBadInput, "The letter O can mean east or west", "That depends on the language. Replace it with E for east, or W for west.")
)

const howToCopy = "In your map app, touch and hold the place until a pin appears. Then copy its coordinates from the search field or from the pin’s details."

var (
	address = regexp.MustCompile(`(?i)(?:https?://|\bgeo:|\b[a-z\d.-]+\.[a-z]{2,}[/?])[^\s<>]+`)
	// label matches what apps and people put before coordinates. Other words may change their meaning.
	label = regexp.MustCompile(`(?i)^[\s\p{So}\x{fe0f}]*(?:(?:(?:my|current|dropped|mein) )?(?:location|position|pin|coordinates|gps|standort|koordinaten)\b:?)?`)
	// unmistakable tells coordinates from the other numbers of a longer text.
	unmistakable = regexp.MustCompile(`°|\d[.,]\d{3}`)
)

// Read finds the place in what a user has pasted: coordinates, a geo: address, the link of a map's pin, or a text that
// has some of these and means one place. It never substitutes the middle of a map's view. Errors are for the user.
func Read(pasted string) (demes.LocationView, error) {
	pasted = strings.Map(dropInvisible, strings.TrimSpace(pasted))
	if at, found := inCoordinates(strings.TrimPrefix(pasted, "geo:")); found {
		return at, nil
	}
	links, lines := address.FindAllString(pasted, -1), strings.Split(address.ReplaceAllString(pasted, "\n"), "\n")
	places := placesIn(links, lines)
	switch {
	case len(places) > 0:
		return onePlace(places)
	case hasAmbiguousO(lines):
		return demes.LocationView{}, errEastWest
	case len(links) > 0:
		return demes.LocationView{}, errNoPin
	}
	return demes.LocationView{}, errNoPlace
}

// dropInvisible removes direction marks and the like, and turns every kind of space but the newline into a plain one.
func dropInvisible(r rune) rune {
	switch {
	case unicode.Is(unicode.Cf, r):
		return -1
	case unicode.IsSpace(r) && r != '\n':
		return ' '
	}
	return r
}

// placesIn returns all places in the links and the other lines of a text. Those of geo: addresses come first, because
// they are exact and can have an accuracy.
func placesIn(links, lines []string) []demes.LocationView {
	var exact, others []demes.LocationView
	for _, link := range links {
		link = strings.TrimRight(link, `.,;!)]"'»«”“،`)
		if at, found := inGeo(link); found {
			exact = append(exact, at)
		}
		others = append(others, pinsOf(link)...)
	}
	for _, line := range lines {
		if at, found := inCoordinates(label.ReplaceAllString(line, "")); found && unmistakable.MatchString(line) {
			others = append(others, at)
		}
	}
	return append(exact, others...)
}

// onePlace returns the first of the places, or errSeveral if another lies elsewhere.
func onePlace(places []demes.LocationView) (demes.LocationView, error) {
	first := places[0]
	for _, at := range places {
		if math.Hypot(at.Latitude-first.Latitude, at.Longitude-first.Longitude) > samePlace {
			return demes.LocationView{}, errSeveral
		}
	}
	return first, nil
}

// hasAmbiguousO reports whether a line would be coordinates with E for its O, which is east in German and Dutch, and
// west in French, Spanish and Italian.
func hasAmbiguousO(lines []string) bool {
	for _, line := range lines {
		withEast := strings.NewReplacer("O", "E", "o", "E").Replace(line)
		if _, found := inCoordinates(withEast); found && withEast != line {
			return true
		}
	}
	return false
}
