package richtext

import (
	"flag"
	"net/url"
	"os"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/demes-chat/demes"
)

func init() {
	if os.Getenv("DEMES_LONG") == "" {
		_ = flag.Set("rapid.seed", "1") // flags of the command line come later
	}
}

// linksIn returns the links of a message, as its reader gets them.
func linksIn(text string) (found []demes.TextNode) {
	var walk func([]demes.TextNode)
	walk = func(nodes []demes.TextNode) {
		for _, node := range nodes {
			if node.Kind == demes.TextLink {
				found = append(found, node)
			}
			walk(node.Children)
		}
	}
	walk(Parse(text))
	return found
}

func TestALinkIsTheAddressThatWasPasted(t *testing.T) {
	for _, marked := range []string{
		// apostrophes and quotes
		"⟦https://w.example/St._John's_Wood⟧", "⟦https://w.example/L’Aquila⟧.", "'⟦https://w.example/a⟧'", "‘⟦https://w.example/it's⟧’,",
		`"⟦https://w.example/a⟧"`, "„⟦https://w.example/a⟧“", "«⟦https://w.example/a⟧»", "»⟦https://w.example/a⟧«", "“⟦https://w.example/a⟧”他说",
		"⟦https://w.example/Операция_«Ы»⟧", "⟦example.org⟧'s page", "['⟦https://a.example/x⟧','⟦https://b.example/y⟧']",
		// brackets
		"(⟦https://w.example/Go_(game)⟧)", "(see ⟦https://w.example/a⟧).", "⟦https://w.example/a_(b)_c⟧", "[⟦https://w.example/a?b[]=1⟧]",
		"[text](⟦https://w.example/a⟧)more", "[⟦https://a.example/x⟧](⟦https://a.example/x⟧)", "⟦https://w.example/{id}⟧", "⟦http://[2001:db8::1]:8080/a⟧.",
		"（⟦https://w.example/a⟧）です", "「⟦https://w.example/a⟧」を", "【⟦https://w.example⟧】", "⟦https://w.example/東京（映画）⟧", "⟦https://w.example/a⟧（说明）",
		// the punctuation of other scripts
		"⟦https://w.example/lake⟧。明天见", "⟦https://w.example/湖⟧，好", "⟦https://a.example/x⟧、⟦https://b.example/y⟧", "⟦https://w.example/a⟧！", "⟦https://w.example/a⟧？",
		"⟦https://w.example/a⟧,明天见", "⟦https://w.example/a⟧،", "⟦https://w.example/a⟧؟", "⟦https://w.example/a⟧؛ثم", "⟦https://w.example/a⟧۔", "⟦https://w.example/भारत⟧।",
		"⟦https://w.example/a⟧։", "⟦https://w.example/a⟧።", "⟦https://w.example/a⟧။", "⟦https://w.example/a⟧។", "⟦https://w.example/باريس،_تكساس⟧",
		"⟦https://w.example/a⟧…and", "⟦https://w.example/a⟧—and", "⟦https://w.example/Bose–Einstein⟧", "⟦https://w.example/ジョン・レノン⟧", "¿⟦https://w.example/a⟧?",
		// no space beside the address
		"请看⟦https://w.example/a⟧", "访问⟦example.com⟧了解", "⟦https://example.com⟧を見て", "⟦https://example.com⟧에서", "ดูที่⟦www.example.org⟧ครับ",
		"⟦example.com⟧和⟦example.org⟧", "Link:⟦https://w.example/a⟧", "Link:⟦example.org⟧", "❤️⟦example.org⟧", "sur l'⟦example.org⟧", "⟦https://نامه\u200cای.example/a⟧", "1.⟦https://w.example/a⟧", "see...⟦example.org⟧", "و⟦https://w.example/a⟧",
		"⟦https://w.example/a⟧😀", "👉⟦https://w.example/a⟧👈", "⟦https://a.example/x⟧,⟦https://b.example/y⟧", "写信给⟦ann@example.org⟧吧",
		// spaces and invisible signs
		"⟦https://w.example/a⟧\u00a0b", "⟦https://w.example/a⟧\u3000b", "⟦https://w.example/a⟧\u202f!", "\u200e⟦https://w.example/a⟧\u200f", "\u2066⟦example.org/a⟧\u2069",
		"\u202a⟦https://w.example⟧\u202c", "⟦https://w.example/a⟧\u202egnp.exe", "⟦https://w.example/کتاب\u200cها⟧", "⟦https://w.example/a⟧\u200bb",
		// hosts
		"⟦https://münchen.example/ä⟧", "⟦münchen.de⟧", "⟦пример.рф⟧,", "⟦https://пример.рф/путь⟧.", "⟦https://例え.テスト/道⟧", "⟦www.例え.jp⟧", "⟦https://abc中文.com⟧",
		"⟦https://例子.中国⟧很好", "⟦https://مثال.إختبار/صفحة⟧", "⟦xn--e1afmkfd.xn--p1ai⟧", "⟦HTTPS://W.EXAMPLE/A⟧", "⟦Http://w.example⟧", "⟦Www.example.org⟧", "⟦MAILTO:ann@example.org⟧",
		"⟦http://localhost:3000/a⟧", "⟦http://192.0.2.1:8080⟧,", "⟦example.org:8080/a⟧", "⟦https://example.org⟧: good", "⟦https://a_b.example/⟧", "⟦short.ly/abc⟧", "⟦sklep.com.pl⟧",
		"⟦o'brien@example.org⟧", "⟦ann+x@firma.pl⟧", "⟦jörg@müller.de⟧", "⟦mailto:ann@example.org?subject=Hi%20there⟧.",
		// marks
		"⟦https://w.example/_a_/b_c_d⟧", "⟦https://w.example/watch?v=abc_⟧", "⟦https://w.example/watch?v=abc-⟧", "⟦https://w.example/web/*/a*b⟧", "⟦https://w.example/?q=a*⟧",
		"⟦https://w.example/~ann/__init__.py⟧", "_⟦https://w.example/a⟧_", "_see ⟦example.org/a⟧_.", "_⟦example.org⟧_", "**⟦https://w.example/?a=b⟧**", "~~⟦https://w.example/a⟧~~", "**_⟦https://w.example/a⟧_**",
		// the rest of an address
		"⟦https://w.example/100%⟧", "⟦https://w.example/a%20b?c=d&e=f#:~:text=g,h⟧", "⟦https://w.example/@ann/1⟧", "⟦https://w.example/@52.5,13.4,15z⟧", "⟦https://w.example/C++⟧",
		"⟦https://w.example/web/2020/https://b.example/⟧", "⟦https://w.example?a=b⟧", "⟦https://w.example⟧?", "⟦https://w.example/a?名前=東京,大阪⟧",
		// no links
		"main.go, notes.md, run.sh", "main.py:12 notes.md#top", "it is done.It works", "icon@2x.png", "ftp://ann:secret@example.org/a", "https://bank.example:x@evil.example/", "https://bank.example%2f@evil.example/",
		"`https://w.example`", "src/example.org/a", "3.14 or 1.2.3", "www.", "https://.",
	} {
		var want, got []string
		for _, part := range strings.Split(marked, "⟦")[1:] {
			address, _, _ := strings.Cut(part, "⟧")
			want = append(want, address)
		}
		for _, link := range linksIn(strings.NewReplacer("⟦", "", "⟧", "").Replace(marked)) {
			got = append(got, link.Text)
			if !strings.HasSuffix(link.Href, link.Text) {
				t.Errorf("%q: %q leads to %q", marked, link.Text, link.Href)
			}
		}
		if strings.Join(got, " ") != strings.Join(want, " ") {
			t.Errorf("%q: the links are %q", marked, got)
		}
	}
}

func TestAnAddressIsTheSameInAnySentence(t *testing.T) {
	around := [][2]string{
		{"", ""}, {"see ", ", then"}, {"(", ")."}, {"<", ">"}, {"'", "'"}, {"„", "“"}, {"« ", "\u00a0»"}, {"请看", "。好"}, {"「", "」と"},
		{"ببین \u200e", "\u200f،"}, {"देखो ", "।"}, {"**", "**"}, {"_", "_"}, {"> ", "\r\nnext"}, {"- ", "!?"}, {"[a](", ")"},
	}
	rapid.Check(t, func(t *rapid.T) {
		pick := func(what string, from ...string) string { return rapid.SampledFrom(from).Draw(t, what) }
		address := pick("scheme", "https://", "HTTP://", "www.") + pick("host", "w.example", "bücher.example:8080", "пример.рф")
		for range rapid.IntRange(0, 3).Draw(t, "parts") {
			address += "/" + pick("part", "a", "John's", "Go_(game)", "a_b_c", "a*b", "東京", "کتاب\u200cها", "%C3%A4", "?a=1,2&b[]=c", "#top")
		}
		sentence := rapid.SampledFrom(around).Draw(t, "sentence")
		text := sentence[0] + address + sentence[1]
		if found := linksIn(text); len(found) != 1 || found[0].Text != address {
			t.Fatalf("%q has the links %v", text, found)
		}
	})
}

// Whatever a member sends: a link leads where its text says, by a harmless scheme.
func FuzzLinks(f *testing.F) {
	for _, text := range []string{"a. b.de\nc:", "www. www.a\thttp://b  mailto:c.", "_https://a.example/(b_", "http://[::1]:8@a", "例x@y.org。", "https://a\\@b.de"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, link := range linksIn(text) {
			scheme, rest, _ := strings.Cut(link.Href, ":")
			if !strings.Contains(text, link.Text) || !strings.HasSuffix(link.Href, link.Text) || strings.ContainsAny(link.Text, " \n<>\u202e") {
				t.Fatalf("%q has the link %q to %q", text, link.Text, link.Href)
			}
			scheme = strings.ToLower(scheme)
			if scheme == "mailto" {
				continue
			}
			authority := strings.TrimPrefix(rest, "//") + "/"
			u, err := url.Parse(scheme + "://" + authority[:strings.IndexAny(authority, "/?#")])
			if err != nil || u.User != nil || u.Hostname() == "" || scheme != "http" && scheme != "https" {
				t.Fatalf("%q has a link to %q: %v", text, link.Href, err)
			}
		}
	})
}

func TestAPlainTextHasOnlyItsLinks(t *testing.T) {
	if tree := ParseLinks("*no* address"); tree != nil {
		t.Errorf("got %+v", tree)
	}
	const text = "example.org/a is *the* plan\n- see https://example.org"
	tree := ParseLinks(text)
	if got := flatten(tree); got != text+"\n" || len(tree[0].Children) != 3 || tree[0].Children[0].Href != "https://example.org/a" {
		t.Errorf("got %+v", tree)
	}
}
