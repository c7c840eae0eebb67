package locations

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// maxCoordinates bounds the bytes of a text that is tried as coordinates, because each split of it is parsed.
const maxCoordinates = 120

const number = `(\d{1,3}(?:[.,]\d+)?)`

var (
	// angleForm is degrees, and perhaps minutes and seconds, with a sign or a point of the compass.
	angleForm = regexp.MustCompile(`^([NSEW]?) ?([-+]?)` + number + `(?:(?: ?° ?| )` + number + `(?:(?: ?' ?| )` + number + `(?: ?")?| ?')?| ?°)? ?([NSEW]?)$`)
	named     = regexp.MustCompile(`^(LAT|LON|LNG)[A-Z]*[:= ]+(\S+?)[,; ]+(LAT|LON|LNG)[A-Z]*[:= ]+(\S+)$`)
	oneNumber = regexp.MustCompile(`^[-+]?\d+,\d+°?$`)
	// wrapped is a text in brackets, or before a label in brackets.
	wrapped = regexp.MustCompile(`^\(([^()]*)\)$|^([^()]+)\(.*\)$`)

	symbols = strings.NewReplacer("º", "°", "˚", "°", "′′", `"`, "''", `"`, "″", `"`, "”", `"`, "“", `"`, "′", "'", "‘", "'",
		"NORTH", "N", "SOUTH", "S", "EAST", "E", "WEST", "W", "NORD", "N", "SÜD", "S", "OST", "E",
		"شمالی", "N", "جنوبی", "S", "شرقی", "E", "غربی", "W", "С. Ш", "N", "Ю. Ш", "S", "В. Д", "E", "З. Д", "W")
	afterLetter = regexp.MustCompile(`([NSEW])\.`)
)

// inCoordinates parses a latitude and a longitude as people and map apps write them. A comma can separate them or be a
// decimal mark, so it tries every split of the text, and reports false unless exactly one reading results.
func inCoordinates(text string) (demes.LocationView, bool) {
	text = normalize(text)
	if len(text) > maxCoordinates || oneNumber.MatchString(text) {
		return demes.LocationView{}, false
	}
	var readings []demes.LocationView
	for i := range text {
		if at, valid := splitAt(text, i); valid && !slices.Contains(readings, at) {
			readings = append(readings, at)
		}
	}
	if len(readings) != 1 {
		return demes.LocationView{}, false
	}
	return readings[0], isOnEarth(readings[0])
}

// normalize returns coordinates in ASCII and degree signs, without brackets, a label, or names for the two numbers.
func normalize(text string) string {
	text = symbols.Replace(strings.ToUpper(humanparse.Plain(text)))
	text = afterLetter.ReplaceAllString(text, "$1")
	text = strings.TrimSpace(wrapped.ReplaceAllString(text, "$1$2"))
	parts := named.FindStringSubmatch(text)
	switch {
	case parts == nil || (parts[1] == "LAT") == (parts[3] == "LAT"):
		return text
	case parts[1] == "LAT":
		return parts[2] + ";" + parts[4]
	}
	return parts[4] + ";" + parts[2]
}

// splitAt reads the text before and from index i as two angles of the same style.
func splitAt(text string, i int) (demes.LocationView, bool) {
	left, right := strings.TrimSpace(text[:i]), strings.TrimSpace(text[i:])
	hasSeparator := text[i] == ',' || text[i] == ';'
	if hasSeparator {
		right = strings.TrimSpace(right[1:])
	}
	first, second := parseAngle(left), parseAngle(right)
	if first == nil || second == nil {
		return demes.LocationView{}, false
	}
	if first.axis == eastWest {
		first, second = second, first
	}
	at := demes.LocationView{Latitude: first.degrees, Longitude: second.degrees}
	if first.axis != unnamed || second.axis != unnamed {
		return at, first.axis == northSouth && second.axis == eastWest
	}
	mixesDecimalMarks := strings.Contains(left+right, ".") && strings.Contains(left+right, ",")
	spaceSeparates := text[i] == ' ' && (first.parts == 1 || strings.Contains(left, "°"))
	sameStyle := first.parts == second.parts && !mixesDecimalMarks
	return at, (hasSeparator || spaceSeparates) && sameStyle
}

type axis int

const (
	unnamed axis = iota
	northSouth
	eastWest
)

// angle is one of two coordinates.
type angle struct {
	degrees float64 // negative in the south and the west
	axis    axis
	parts   int // how many of degrees, minutes and seconds were written
}

// parseAngle returns the angle that a normalized text spells, or nil.
func parseAngle(text string) *angle {
	match := angleForm.FindStringSubmatch(text)
	if match == nil {
		return nil
	}
	direction := match[1] + match[2] + match[6]
	if len(direction) > 1 { // a sign and a letter, or two letters, may contradict each other
		return nil
	}
	parts := slices.DeleteFunc(match[3:6], func(part string) bool { return part == "" })
	a := &angle{parts: len(parts), axis: map[string]axis{"N": northSouth, "S": northSouth, "E": eastWest, "W": eastWest}[direction]}
	for i, part := range parts {
		n, _ := strconv.ParseFloat(strings.Replace(part, ",", ".", 1), 64) // it matched number
		isEarlyFraction := i < len(parts)-1 && strings.ContainsAny(part, ".,")
		if isEarlyFraction || i > 0 && n >= 60 {
			return nil
		}
		a.degrees += n / math.Pow(60, float64(i))
	}
	if strings.ContainsAny(direction, "-SW") {
		a.degrees = -a.degrees
	}
	return a
}

// located parses two numbers of degrees, and reports whether they are a place on earth.
func located(latitude, longitude string) (at demes.LocationView, valid bool) {
	var errs [2]error
	at.Latitude, errs[0] = strconv.ParseFloat(strings.Replace(latitude, ",", ".", 1), 64)
	at.Longitude, errs[1] = strconv.ParseFloat(strings.Replace(longitude, ",", ".", 1), 64)
	return at, cmp.Or(errs[:]...) == nil && isOnEarth(at)
}

func isOnEarth(at demes.LocationView) bool {
	return math.Abs(at.Latitude) <= 90 && math.Abs(at.Longitude) <= 180
}
