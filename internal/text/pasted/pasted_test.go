package pasted

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/width"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// sample makes a link with one to three contacts. It has "--", "-", "_" and "fi" in it.
func sample(dice *rand.Rand, kind Kind) string {
	random := func(n int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(dice.Uint32())
		}
		return b
	}
	var contacts []*wire.Contact
	for range 1 + dice.IntN(3) {
		addresses := []string{fmt.Sprintf("/ip4/192.168.1.%d/tcp/4001", dice.IntN(256)), "/dns4/" + strings.Repeat("a", 1+dice.IntN(3)) + ".example/tcp/1"}
		contacts = append(contacts, &wire.Contact{Device: random(32), Addresses: addresses})
	}
	first, expiry := random(32), 1_800_000_000_000+dice.Int64N(1<<32)
	copy(first[1:], "\xfb\xe0\x3e\x03\xf7\xe2") // "--A-A_fi"
	if kind == Device {
		return wire.PutDeviceLink(&wire.DeviceLink{Account: first, Secret: random(16), Contacts: contacts[:1], NotAfterMs: expiry})
	}
	return wire.PutLink(&wire.Link{Chat: first, Account: random(32), Secret: random(16), Contacts: contacts, NotAfterMs: expiry, Suite: 1})
}

type change = func(string) string

func around(before, after string) change {
	return func(text string) string { return before + text + after }
}

func replaced(pairs ...string) change { return strings.NewReplacer(pairs...).Replace }

func broken(columns int, by string) change {
	return func(text string) string {
		var lines []string
		for line := range slices.Chunk([]rune(text), columns) {
			lines = append(lines, string(line))
		}
		return strings.Join(lines, by)
	}
}

func then(changes ...change) change {
	return func(text string) string {
		for _, c := range changes {
			text = c(text)
		}
		return text
	}
}

var safeLink = then(url.QueryEscape, around("https://eur01.safelinks.example/?url=", "&data=05%7C02%7C&reserved=0"))

// The ways in which a link is changed, in the order in which they can follow each other.
var (
	spellings = map[string]change{
		"as it is":                   around("", ""),
		"with a capital":             replaced("demes:", "Demes:"),
		"with its prefix in capital": replaced("demes://join", "DEMES://JOIN", "demes://device", "DEMES://DEVICE"),
		"from Windows":               replaced("#", "/#"),
		"taken for a web address":    replaced("demes://", "http://demes//"),
		"without its scheme":         replaced("demes://", ""),
		"with soft hyphens":          broken(9, "\u00ad"),
		"with zero-width spaces":     broken(20, "\u200b"),
		"with direction marks":       around("\u200f\u2066", "\u2069\u200e"),
		"with en dashes":             replaced("-", "–"),
		"with em dashes":             replaced("-", "—"),
		"with smart dashes":          replaced("--", "—"),
		"with dashes as in TeX":      replaced("---", "—", "--", "–"),
		"with hyphens that hold":     replaced("-", "\u2011"),
		"with minus signs":           replaced("-", "\u2212"),
		"with ligatures":             replaced("fi", "ﬁ"),
		"in full width":              width.Widen.String,
		"with Markdown's escapes":    replaced("_", `\_`, "-", `\-`, "#", `\#`),
		"with an encoded '#'":        replaced("#", "%23"),
		"percent-encoded":            url.QueryEscape,
		"in a Safe Link":             safeLink,
		"in two redirects":           then(url.QueryEscape, around("https://www.search.example/url?q=", "&sa=D"), safeLink),
		"in URL Defense 3":           then(replaced("#", "*"), around("https://defense.example/v3/__", "__;Iw!!AbC$")),
	}
	surroundings = map[string]change{
		"alone":                around("", ""),
		"in angle brackets":    around("<", ">"),
		"in brackets":          around("(see ", ")."),
		"in quotes":            around("„", "“,"),
		"in backticks":         around("```\n", "\n```"),
		"in italics":           around("_", "_"),
		"before a full stop":   around("", "."),
		"with padding":         around("", "=="),
		"in a sentence":        around("Join us at 10:30: ", " and bring cake"),
		"in Chinese":           around("请加入", "。明天见"),
		"run into other words": around("message", "Thanks"),
		"above a signature":    around("", "\n-- \nAnn\nlocalhost:3000"),
		"in an invitation":     around("Ann invites you to “Hike” on DeMes, a private group chat without a server.\n\n1. Get DeMes: https://github.com/demes-chat/demes\n2. Open it, go to “Join a chat” and paste this whole message.\n\n", "\n"),
		"after its command":    around("$ demes join '", "'"),
		"twice":                func(l string) string { return l + "\n" + l },
		"in Markdown":          func(l string) string { return "[" + l + "](" + l + ")" },
		"as Outlook shows it":  func(l string) string { return l + "<" + l + ">" },
		"in HTML": func(l string) string {
			return `<p><a href="` + html.EscapeString(l) + `">` + string([]rune(l)[:30]) + "…</a></p>"
		},
		"in JSON": func(l string) string {
			quoted, _ := json.Marshal(map[string]string{"link": strings.ReplaceAll(l, "&", " ")})
			return string(quoted)
		},
	}
	transports = map[string]change{
		"unbroken":                  around("", ""),
		"broken at 72":              broken(72, "\r\n"),
		"broken at 7":               broken(7, "\n"),
		"flowed":                    broken(66, " \r\n"),
		"indented":                  broken(60, "\n\t"),
		"quoted":                    then(broken(70, "\n> "), around("> ", "")),
		"quoted twice, in one line": broken(68, " > > "),
		"in a frame":                broken(50, " │\n│ "),
		"continued for a shell":     broken(64, "\\\n"),
	}
	others = map[string]change{
		"hyphenated":       broken(61, "-\n"),
		"in a comment":     broken(70, "\n// "),
		"encoded in lines": then(broken(72, "\r\n"), url.QueryEscape),
	}
)

func TestALinkIsFoundInEachForm(t *testing.T) {
	for _, kind := range []Kind{Invite, Device} {
		link := sample(rand.New(rand.NewPCG(1, 1)), kind)
		for _, forms := range []map[string]change{spellings, surroundings, transports, others} {
			for name, form := range forms {
				if got, err := Find(form(link)); got != (Found{kind, link}) || err != nil {
					t.Errorf("%s link %s: %v, %v in\n%s", kind, name, got, err, form(link))
				}
			}
		}
	}
}

// TestTheInvitationJoinsInEveryLanguage reads what the page writes, as its own tests have saved it.
func TestTheInvitationJoinsInEveryLanguage(t *testing.T) {
	files, _ := filepath.Glob("testdata/invitation-*.txt")
	if len(files) == 0 {
		t.Fatal("testdata has no invitations")
	}
	link := sample(rand.New(rand.NewPCG(1, 1)), Invite)
	for _, file := range files {
		saved, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text := replaced("LINK", link, "Hike", "demes://join#Ci at localhost:3000")(string(saved))
		for name, transport := range transports {
			if got, address, err := JoinTarget(transport(text)); got != link || address != "" || err != nil {
				t.Errorf("%s, %s: link %q, address %q, %v", file, name, got, address, err)
			}
		}
		if got, err := Find(replaced("LINK", "")(string(saved))); err == nil {
			t.Errorf("%s without its link holds %v", file, got)
		}
	}
}

func pick(dice *rand.Rand, forms map[string]change) (string, change) {
	var names []string
	for name := range forms {
		names = append(names, name)
	}
	slices.Sort(names)
	name := names[dice.IntN(len(names))]
	return name, forms[name]
}

func TestALinkIsFoundInFormsCombined(t *testing.T) {
	dice := rand.New(rand.NewPCG(2, 2))
	for range 300 {
		kind := []Kind{Invite, Device}[dice.IntN(2)]
		link := sample(dice, kind)
		a, spell := pick(dice, spellings)
		b, surround := pick(dice, surroundings)
		c, transport := pick(dice, transports)
		text := transport(surround(spell(link)))
		if got, err := Find(text); got != (Found{kind, link}) || err != nil {
			t.Errorf("%s, %s, %s: %v, %v in\n%s", a, b, c, got, err, text)
		}
	}
}

func TestALinkIsFoundWhereverItIsBroken(t *testing.T) {
	link := sample(rand.New(rand.NewPCG(3, 3)), Invite)
	for columns := 1; columns < len(link); columns++ {
		if got, err := Find(broken(columns, "\n> ")("Use " + link + " today")); got.Text != link {
			t.Errorf("broken at %d: %v, %v", columns, got, err)
		}
	}
}

func title(err error) string {
	var problem *demes.Error
	if !errors.As(err, &problem) || problem.Code != demes.CodeLinkMalformed || problem.Detail == "" {
		return fmt.Sprint("no problem of a link: ", err)
	}
	return problem.Title
}

func TestALinkThatIsCutSaysSo(t *testing.T) {
	for _, kind := range []Kind{Invite, Device} {
		link := sample(rand.New(rand.NewPCG(4, 4)), kind)
		for end := strings.Index(link, "#"); end < len(link); end++ {
			if got, err := Find(link[:end] + "…"); got != (Found{Kind: kind}) || !strings.HasSuffix(title(err), "is cut short") {
				t.Errorf("%s link cut at %d of %d: %v, %v", kind, end, len(link), got, err)
			}
		}
	}
}

func TestWhatIsWrongIsNamed(t *testing.T) {
	dice := rand.New(rand.NewPCG(5, 5))
	link, other, device := sample(dice, Invite), sample(dice, Invite), sample(dice, Device)
	for text, want := range map[string]string{
		link + "\n" + other: "several different links", link + " " + safeLink(other): "several different links", device + link: "several different links",
		strings.ToLower(link): "capital and small", strings.ToUpper(link): "capital and small", device: "a device link, not an invite link",
		link[:40] + link[44:]: "This invite link is", link[:90] + " and more words": "This invite link is", strings.ReplaceAll(link, "_", ""): "This invite link is", "localhost:3000 or localhost:3001": "several different addresses",
		"": "neither", "see you at 10:30": "neither", "https://example.org:8443/a": "neither", "localhost:99999": "neither", "localhost": "neither",
		strings.Repeat(" ", MaxText) + link: "too long",
	} {
		if _, _, err := JoinTarget(text); !strings.Contains(title(err), want) {
			t.Errorf("%.300q: %v, want %q", text, err, want)
		}
	}
	for text, want := range map[string]string{link: "an invite link, not a device link", "localhost:3000": "not a device link", device[:60]: "cut short"} {
		if _, err := DeviceLink(text); !strings.Contains(title(err), want) {
			t.Errorf("%q as a device link: %v, want %q", text, err, want)
		}
	}
}

func TestAnAddressIsFoundAmongWords(t *testing.T) {
	for _, address := range []string{"localhost:3000", "192.168.1.20:4001", "[fe80::1%eth0]:4001", "ann.local:1", "/ip4/10.0.0.1/udp/4001/quic-v1"} {
		for _, form := range []change{
			around("", ""), around("\ufeff ", "\r\n"), around("<", ">"), around(`"`, `"`), around("> At 10:30, join ", "."), around("请用", "。"),
			around("\u2066", "\u2069"), around("`", "`"), width.Widen.String, func(a string) string { return a + " (" + a + ")" },
		} {
			if _, got, err := JoinTarget(form(address)); got != address {
				t.Errorf("%q: %q, %v", form(address), got, err)
			}
		}
	}
	for text, want := range map[string]string{"demes: http://127.0.0.1:3000/#token=abc": "127.0.0.1:3000", "laptop:4001": "laptop:4001", "localhost:۳۰۰۰": "localhost:3000", "büro.local:1": "büro.local:1"} {
		if _, got, err := JoinTarget(text); got != want {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzFind(f *testing.F) {
	link := sample(rand.New(rand.NewPCG(6, 6)), Invite)
	for _, seed := range []string{link, safeLink(link), "<" + link[:50], "demes://device#%", "at [::1]:1."} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		found, err := Find(text)
		if err != nil || found.Kind == Address {
			return
		}
		if again, err := Find(found.Text); again != found || err != nil {
			t.Errorf("%q holds %v, which reads as %v, %v", text, found, again, err)
		}
	})
}
