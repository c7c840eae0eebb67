package locations

import (
	"regexp"
	"slices"
	"strings"
)

// services has the function that finds the pins in a map service's links, by a label of its host name. One parameter
// can be the pin at one service and the view at another, and some services put the longitude first.
var services = map[string]func(*link){
	"google": google, "apple": apple, "openstreetmap": openStreetMap, "osm": openStreetMap, "yandex": yandex, "bing": bing, "waze": waze,
	"osmand": osmAnd, "omaps": organicMaps, "comaps": organicMaps, "ge0": organicMaps, "here": here, "mapy": mapy, "2gis": twoGIS, "urbi": twoGIS,
	"balad": (*link).addNamed, "magicearth": (*link).addNamed,
	"amap": shifted, "baidu": shifted, "qq": shifted,
}

// serviceOf returns the function that finds the pins in the links of a host.
func serviceOf(host string) func(*link) {
	for _, label := range slices.Backward(strings.Split(strings.ToLower(host), ".")) {
		if service := services[label]; service != nil {
			return service
		}
	}
	return unknown
}

const (
	lat = `(?P<lat>[-+]?\d{1,3}(?:\.\d+)?)`
	lon = `(?P<lon>[-+]?\d{1,3}(?:\.\d+)?)`
)

var (
	googleData        = regexp.MustCompile(`/place/.*!3d` + lat + `!4d` + lon) // the last one: earlier ones were looked at before
	googleSearch      = regexp.MustCompile(`/(?:place|search)/([^/]+)`)
	googleDestination = regexp.MustCompile(`/dir//([^/]+)(?:/?$|/@|/data=)`)
	osmDestination    = regexp.MustCompile(`^;` + lat + `,` + lon + `$`)
	yandexDestination = regexp.MustCompile(`^~` + lat + `,` + lon + `$`)
	longitudeFirst    = regexp.MustCompile(`(?:^|~)` + lon + `,` + lat)
	bingPoint         = regexp.MustCompile(`(?i)(?:^|~)point\.` + lat + `_` + lon)
	wazeDestination   = regexp.MustCompile(`^ll\.` + lat + `,` + lon + `$`)
	herePin           = regexp.MustCompile(`^/l/` + lat + `,` + lon)
	twoGISPin         = regexp.MustCompile(`/(?:geo|firm)/(?:\d+/)?` + lon + `,` + lat)
)

// common finds the parameters that mean a pin wherever they occur.
func common(l *link) {
	l.add(located(l.query.Get("mlat"), l.query.Get("mlon")))
	l.addParameters("pin", "coordinate", "destination", "daddr")
	l.addSearch(l.query["q"]...)
	l.addSearch(l.query["query"]...)
}

// unknown reads the link of any other site. There, a search is for a place only if the address names a map, and lat
// and lon beside a zoom or a search may be just the view.
func unknown(l *link) {
	if l.has("q", "query") && !strings.Contains(strings.ToLower(l.host+l.path), "map") {
		return
	}
	common(l)
	if len(l.pins) == 0 && !l.has("z", "zoom", "q", "query") {
		l.addNamed()
	}
}

// shifted finds nothing: China's maps do not use WGS 84, so their numbers would be off by some hundred metres.
func shifted(*link) {}

func google(l *link) {
	l.addMatches(googleData, l.path)
	if len(l.pins) > 0 {
		return
	}
	common(l)
	for _, form := range []*regexp.Regexp{googleSearch, googleDestination} {
		if match := form.FindStringSubmatch(l.path); match != nil {
			l.addSearch(strings.ReplaceAll(match[1], "+", " "))
		}
	}
}

func apple(l *link) {
	if l.startsElsewhere("source") {
		return
	}
	common(l)
	if len(l.pins) == 0 && l.has("q", "address") { // with a name, ll is the pin; without, the view
		l.addParameters("ll")
	}
}

func openStreetMap(l *link) {
	if l.startsElsewhere("from") {
		return
	}
	common(l)
	l.addParameters("to")
	l.addMatches(osmDestination, l.query.Get("route"))
	if code, isShort := strings.CutPrefix(l.path, "/go/"); isShort && l.query.Has("m") { // m asks for a marker
		l.add(osmCode.decode(strings.ReplaceAll(strings.TrimRight(code, "-="), "@", "~")))
	}
}

func yandex(l *link) {
	if route := l.query.Get("rtext"); route != "" {
		l.addMatches(yandexDestination, route)
		return
	}
	for _, name := range []string{"whatshere[point]", "poi[point]", "pt"} {
		l.addMatches(longitudeFirst, l.query.Get(name))
	}
	l.addSearch(l.query["text"]...)
}

func bing(l *link) {
	if !l.has("rtp") {
		common(l)
		l.addMatches(bingPoint, l.query.Get("sp"))
		l.addSearch(l.query["where1"]...)
	}
}

func waze(l *link) {
	if l.has("from", "q") {
		return
	}
	l.addParameters("ll", "latlng")
	l.addMatches(wazeDestination, l.query.Get("to"))
	l.add(geohash.decode(l.query.Get("h")))
	if code, isShort := strings.CutPrefix(l.path, "/ul/h"); isShort {
		l.add(geohash.decode(code))
	}
}

func osmAnd(l *link) {
	if !l.has("start") {
		l.addParameters("pin", "finish")
		l.addNamed()
	}
}

// organicMaps reads /CODE/NAME. The code's first character is the zoom. A word in lower case is a page of the site.
func organicMaps(l *link) {
	code, _, _ := strings.Cut(strings.TrimPrefix(l.path, "/"), "/")
	if len(code) == 1+ge0Code.minLength && code != strings.ToLower(code) {
		l.add(ge0Code.decode(code[1:]))
	}
}

func here(l *link) { l.addMatches(herePin, l.path) }

func mapy(l *link) {
	if l.query.Get("source") == "coor" {
		l.addMatches(longitudeFirst, l.query.Get("id"))
	}
}

func twoGIS(l *link) { l.addMatches(twoGISPin, l.path) }
