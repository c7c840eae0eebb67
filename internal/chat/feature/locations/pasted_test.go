package locations

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

// wantRead checks that each text is read as the message want, or is refused with a title that contains want.
func wantRead(t *testing.T, want string, all ...string) {
	t.Helper()
	for _, pasted := range all {
		at, err := Read(pasted)
		if known := (*demes.Error)(nil); errors.As(err, &known) && strings.Contains(known.Title, want) {
			continue
		}
		if got := Text(at); got != want || err != nil {
			t.Errorf("%q: %s, %v; want %s", pasted, got, err, want)
		}
	}
}

const lake = "geo:52.52,-13.405"

func TestPlacesAsPeoplePasteThem(t *testing.T) {
	wantRead(t, lake,
		lake, " GEO:52.520000,-13.405,34?z=3\n", "geo:52.52, -13.405", "geo:52,52, -13,405",
		"geo:0,0?q=52.52,-13.405(The+lake)", "geo:0,0?q=52.52,-13.405(Two words)", "geo:50,10?z=9&q=52.52%2C-13.405%20(Lake)", "geo:?q=52.52,-13.405",
		"52.52, -13.405", "52.52 −13.405", "(52.52;-13.405)", "52,52; -13,405", "52,52, -13,405", "52,52,-13,405", "(52,5200000, -13,4050000)", "52.52, -13.405 (the lake)",
		"۵۲٫۵۲، -۱۳٫۴۰۵", "\u200e52.52,\u00a0\u200e-13.405\u200f", "５２．５２，－１３．４０５", "52.52°, -13.405°",
		`52°31'12"N 13°24'18"W`, "52° 31′ 12″ N, 13° 24′ 18″ W", "52°31’12”N13°24’18”W", `52º31'12,0''N 13º24'18,0''W`, `52°31'12", -13°24'18"`,
		"52.52° N, 13.405° W", "52,52000°\u00a0N, 13,40500°\u202fW", "52.52n 13.405w", "N 52.52, W 13.405", "13.405 W, 52.52 N", "N 52° 31.200 W 013° 24.300", "52 31.2, -13 24.3",
		"52.52 North, 13.405 West", "۵۲٫۵۲° شمالی، ۱۳٫۴۰۵° غربی", "52,52° с. ш., 13,405° з. д.", "Lat: 52.52, Lon: -13.405", "Longitude -13.405\nLatitude 52.52",
		"Dropped pin\n52.5200, -13.4050\nhttps://maps.app.goo.gl/AbC123", "Follow https://maps.example/AbC or paste geo:52.52,-13.405 into your map.")
	wantRead(t, lake, "My location: 52.5200, -13.4050", "Dropped pin 52.520000, -13.405000", "📍 52.5200, -13.4050", "Standort: 52,5200, -13,4050")
	wantRead(t, "geo:-0.5,-0.25", "-0°30', -0°15'", "0°30'S 0°15'W")
	wantRead(t, "geo:52,13", "52, 13", "geo:52,13", "geo:52,13,5", "geo:52,13?q=52,13", "52N 13E")
	wantRead(t, "geo:0,0;u=35", "geo:-0.00000001,0;crs=wgs84;u=35.5")
}

func TestCoordinatesAreNeverGuessed(t *testing.T) {
	wantRead(t, "not a place", "", "Berlin", "52,52", "95, 10", "10, 181", "1, 2, 3", "52,13,5", "52.5,13,4", "030 12 34 56", "[13.405, 52.52]", "Seats\n4, 5",
		`52°61'N 13°24'E`, `52°31'75"N 13°24'18"E`, "52.5°31'N 13°24'E", "52.52 N, 13.405 S", "-52.52 S, 13.405 E", "52.52 S, 13.405", "GC22+22 Berlin")
	wantRead(t, "not a place", "Longitude, latitude: 13.4050, 52.5200", "South of 52.5200, 13.4050")
	wantRead(t, "east or west", "52,52000° N, 13,40500° O", "N 40.4 O 3.7")
	wantRead(t, "several places", "geo:52.52,13.4 geo:48.1,11.5", "52.5200, 13.4000\n48.1000, 11.5000", "https://maps.example/?q=52.52,13.4&q=48.1,11.5",
		"https://yandex.ru/maps/?pt=37.53,55.70~30.3,59.9", "https://www.bing.com/maps?sp=point.47.62_-122.35_A~point.40.7_-74.0_B")
}

func TestALinkGivesItsPin(t *testing.T) {
	wantRead(t, lake,
		"https://maps.example/?q=52.52%2C-13.405", "(https://maps.example/?q=loc:52.52+-13.405)", "maps.google.com/?q=52.52,-13.405&ll=50,10", "\u2066https://maps.example/?z=3&amp;q=52.52,-13.405\u2069",
		"https://www.google.com/maps/place/Lake/@50,10,17z/data=!3m1!4b1!8m2!3d52.52!4d-13.405", "https://www.google.de/maps/place/Lake/data=!1m7!8m2!3d50!4d10!3m4!8m2!3d52.52!4d-13.405!16s",
		"https://www.google.com/maps/place/52%C2%B031'12.0%22N+13%C2%B024'18.0%22W/@50,10,17z", "https://www.google.com/maps/search/52.52,+-13.405?entry=tts",
		"https://www.google.com/maps/dir/?api=1&destination=52.52,-13.405", "https://www.google.com/maps/dir//52.52,-13.405/@50,10,7z", "https://maps.google.com/?saddr=Current+Location&daddr=52.52,-13.405",
		"The lake\nhttps://maps.apple.com/?address=x&ll=52.52,-13.405&q=Lake.", "https://maps.apple.com/place?coordinate=52.52,-13.405&name=Lake",
		"<https://www.openstreetmap.org/?mlat=52.52&mlon=-13.405#map=3/1/2>", "https://www.openstreetmap.org/directions?from=&to=52.52,-13.405#map=3/1/2", "https://www.openstreetmap.org/directions?route=;52.52,-13.405",
		"https://yandex.com/maps/?ll=13.2,52.6&whatshere[point]=-13.405,52.52", "https://yandex.ru/maps/?ll=37.6,55.7&z=10&pt=-13.405,52.52,pm2rdm&from=api", "https://yandex.ru/maps/?ll=37.6,55.7&text=52.52,-13.405",
		"https://www.bing.com/maps?cp=47.6~-122.3&sp=Point.52.52_-13.405_Tower", "https://ul.waze.com/ul?ll=52.52%2C-13.405&navigate=yes", "https://www.waze.com/live-map/directions?to=ll.52.52,-13.405",
		"https://osmand.net/map?pin=52.52,-13.405#9/1/2", "https://osmand.net/go?lat=52.52&lon=-13.405&z=9", "https://share.here.com/l/52.52,-13.405,Lake",
		"https://mapy.com/en/zakladni?source=coor&id=-13.405%2C52.52&x=14&y=50", "https://2gis.ru/moscow/firm/7000/-13.405%2C52.52?m=37.6%2C55.7%2F12",
		"https://balad.ir/location?latitude=52.52&longitude=-13.405&zoom=16", "https://maps.example/?lat=52.52&lng=-13.405")
	wantRead(t, "geo:43.115,131.885", "https://yandex.ru/maps/?pt=131.885%2C43.115")
}

func TestALinkWithoutAPinIsRefused(t *testing.T) {
	wantRead(t, "no coordinates",
		// Short links and names.
		"https://maps.example/AbC123", "https://maps.app.goo.gl/AbC123", "https://maps.apple/p/AbC", "geo:0,0?q=Main+Street", "https://www.google.com/maps/place/Berlin/@52.5,13.2,11z",
		"https://www.openstreetmap.org/node/1#map=9/52.5/13.4", "https://yandex.com/maps/org/949/?ll=8.6,50.1",
		// Views.
		"https://www.google.com/maps/@52.52,-13.405,15z", "https://www.openstreetmap.org/#map=17/52.52/-13.405", "https://www.openstreetmap.org/?lat=52.5&lon=13.4", "https://osm.org/go/emxvK98G2t",
		"https://www.bing.com/maps?cp=52.52~-13.405", "https://yandex.ru/maps/?ll=131.885%2C43.115", "https://maps.apple.com/?ll=52.5,13.4", "https://maps.example/?lat=52.5&lon=13.4&zoom=5",
		"https://mapy.com/en/zakladni?source=firm&id=133&x=14.4&y=50.1", "https://2gis.ru/moscow?m=37.6%2C55.7%2F12",
		// Searches.
		"https://www.google.com/maps/search/pizza/@52.5,13.4,12z/data=!8m2!3d52.5!4d13.4", "https://maps.google.com/?q=pizza&ll=52.5,13.4", "https://maps.apple.com/?q=pizza&sll=52.5,13.4",
		"https://waze.com/ul?q=pizza&ll=52.5,13.4", "geo:52.5,13.4?q=pizza", "https://shop.example/?q=12,50", "https://example.com/shop?q=12.50,13.40", "https://maps.example/?q=pizza&lat=52.5&lon=13.4",
		// Routes.
		"https://www.google.com/maps/dir/52.1,13.1/48.1,11.5/@50.0,12.0,7z", "https://www.google.com/maps/dir//52.1,13.1/48.1,11.5", "https://www.google.com/maps/dir/?api=1&origin=Paris&destination=48.1,11.5",
		"https://www.openstreetmap.org/directions?route=48.137,11.575;52.5163,13.3777#map=7/50.35/12.48", "https://www.openstreetmap.org/directions?from=48.1,11.5&to=52.5,13.3",
		"https://maps.apple.com/directions?source=48.1,11.5&destination=52.5,13.3", "https://yandex.com/maps/?ll=6.5,51.1&rtext=51.1,6.5~51.2,6.6", "https://www.bing.com/maps?cp=50~12&rtp=pos.48.1_11.5~pos.52.5_13.3",
		"https://osmand.net/map?start=52.5,13.5&finish=52.6,13.3&pin=52.5,13.4", "https://2gis.ru/moscow/directions/points/37.6,55.7",
		// Not on earth, or not in WGS 84.
		"geo:91,0", "geo:1,2;crs=moon", "https://maps.example/?lat=NaN&lon=1", "https://wb.amap.com/?q=31.22,121.46")
}

func TestShortLinksThatSpellTheirPinAreDecoded(t *testing.T) {
	for _, link := range []string{"https://osm.org/go/emxvK98G2t-?m=", "https://omaps.app/wtZyfF-8J5/Lake", "https://comaps.at/wtZyfF-8J5", "https://waze.com/ul/hg9q6ybyz0ve"} {
		at, err := Read(link)
		if err != nil || math.Hypot(at.Latitude-52.52, at.Longitude+13.405) > 5e-6 {
			t.Errorf("%s: %v, %v; want %s", link, at, err, lake)
		}
	}
	wantRead(t, lake, "https://comaps.at/wtZyfF-8J5/Lake or geo:52.52,-13.405")
	wantRead(t, "no coordinates", "https://omaps.app/news", "https://omaps.app/contribute", "https://waze.com/ul/help")
}

func FuzzAPastedPlaceIsShownAsItWasRead(f *testing.F) {
	for _, seed := range []string{lake + ";u=5", `52°31'12"N 13°24'18"W`, "https://osm.org/go/emxvK98G2t?m", "https://yandex.ru/maps/?pt=1.5,2.5"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, pasted string) {
		at, err := Read(pasted)
		if shown, found := inGeo(Text(at)); err == nil && (!found || Text(shown) != Text(at)) {
			t.Errorf("%q is sent as %s, and shown as %v", pasted, Text(at), shown)
		}
	})
}
