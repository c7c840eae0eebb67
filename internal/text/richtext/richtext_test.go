package richtext

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/demes-chat/demes"
)

// show writes a tree as one line: kind(children), and plain text in quotes.
func show(nodes []demes.TextNode) string {
	var all []string
	for _, node := range nodes {
		switch {
		case node.Kind == demes.TextPlain:
			all = append(all, fmt.Sprintf("%q", node.Text))
		case node.Href != "":
			all = append(all, fmt.Sprintf("%s(%s = %s)", node.Kind, node.Text, node.Href))
		case node.Children == nil:
			all = append(all, fmt.Sprintf("%s(%s)", node.Kind, node.Text))
		default:
			all = append(all, fmt.Sprintf("%s(%s)", node.Kind, show(node.Children)))
		}
	}
	return strings.Join(all, " ")
}

func TestUnderscoresInARowAreText(t *testing.T) {
	for text, want := range map[string]string{"Edit __init__.py": "Edit __init__.py", "_see __init__.py here_": "see __init__.py here", "sign: ____": "sign: ____"} {
		if got := Plain(text); got != want {
			t.Errorf("%q reads %q, want %q", text, got, want)
		}
	}
}

func TestMarksWithinAParagraph(t *testing.T) {
	for text, want := range map[string]string{
		"**bold** and *too* and _italic_": `bold("bold") " and " bold("too") " and " italic("italic")`,
		"*_both_* _*ways*_":               `bold(italic("both")) " " italic(bold("ways"))`,
		`_so_ ¯\_(ツ)_/¯`:                  `italic("so") " ¯\\_(ツ)_/¯"`,
		"~~gone~~ `a*b*`":                 `struck("gone") " " code(a*b*)`,
		"这是**重点**内容_一_二":                  `"这是" bold("重点") "内容_一_二"`,
		"***both***":                      `bold(italic("both"))`,
		"**a *b* c**":                     `bold("a " italic("b") " c")`,
		"``a`b``":                         "code(a`b)",
		"*(aside)*, he said":              `bold("(aside)") ", he said"`,
		"hi @Ann, and @Bo\u00a0Li.":       "\"hi \" mention(@Ann) \", and \" mention(@Bo\u00a0Li) \".\"",
		"**see www.example.org/a_b_**":    `bold("see " link(www.example.org/a_b_ = https://www.example.org/a_b_))`,
	} {
		if got := show(Parse(text)); got != "paragraph("+want+")" {
			t.Errorf("%q\n got %s\nwant paragraph(%s)", text, got, want)
		}
	}
}

func TestWhatOnlyLooksLikeMarksIsText(t *testing.T) {
	for _, text := range []string{
		"", "hello", "two\nlines", "2 * 3 * 4", "snake_case_name", "** not bold **", "*open", "a ` b", "``", "````", "****",
		"> ", ">", "-5 degrees", "- ", "1.5 litres", "2026. was", "```\nnever closed", "@", "a@", "me@home", "[x](javascript:y)",
		"javascript:alert(1)", "data:text/html,x", "https://bank.example@evil.example/", "http:// https://", "main.go and notes.md", "e.g. this", "<b>x</b>",
		`¯\_(ツ)_/¯`, `¯\_(ツ)_/¯ and ¯\_(ツ)_/¯`, "-_- or -_-", "^_^ hi ^_^", ">_< oh >_<", "*_*", "*-* wow *.*", `C:\*.txt and D:\*.md`,
	} {
		if tree := Parse(text); tree != nil {
			t.Errorf("%q was read as %s", text, show(tree))
		}
	}
}

func TestBlocks(t *testing.T) {
	for text, want := range map[string]string{
		"look:\n```go\nif a {\n\t*b*\n}\n```\nnice": "paragraph(\"look:\") code-block(if a {\n\t*b*\n}) paragraph(\"nice\")",
		"```one line```":               `code-block(one line)`,
		"> said\n> so\nno":             "quote(paragraph(\"said\\nso\")) paragraph(\"no\")",
		"> > deep":                     `quote(quote(paragraph("deep")))`,
		"- milk\n- **eggs**\n\nthanks": `list(item("milk") item(bold("eggs"))) paragraph("thanks")`,
		"3. c\n4. d\n9. x":             `list(item("c") item("d")) list(item("x"))`,
	} {
		if got := show(Parse(text)); got != want {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
	if list := Parse("3. c\n4. d"); list[0].Start != 3 {
		t.Errorf("a list from 3 begins with %d", list[0].Start)
	}
}

func TestPlainTextKeepsOnlyMarksThatChangeTheMeaning(t *testing.T) {
	for text, want := range map[string]string{
		"a * b":                                  "a * b",
		"**bold *and* more**, ~~gone~~ `a*b*`":   "bold and more, ~~gone~~ a*b*",
		"see https://example.org/a_b, @Ann":      "see https://example.org/a_b, @Ann",
		"to buy:\n- **milk**\n- bread\n\nthanks": "to buy:\n• milk\n• bread\nthanks",
		"3. Oktober\n4. Oktober":                 "3. Oktober\n4. Oktober",
		"> said\n> > before\n```go\nx := 1\n```": "“said\n“before””\nx := 1",
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestLinks(t *testing.T) {
	for text, want := range map[string]string{
		"see https://example.org/a?b=c#d.":                "https://example.org/a?b=c#d",
		"(https://en.example.org/wiki/Go_(game))":         "https://en.example.org/wiki/Go_(game)",
		"write to mailto:ann@example.org!":                "mailto:ann@example.org",
		"or ann@example.org.":                             "mailto:ann@example.org",
		"http://a.example, http://b.example":              "http://a.example http://b.example",
		"at trails.example.org/loop?x=1, 8:15":            "https://trails.example.org/loop?x=1",
		"WWW.EXAMPLE.ORG":                                 "https://WWW.EXAMPLE.ORG",
		"demes.chat":                                      "https://demes.chat",
		"<https://y.example>":                             "https://y.example",
		"https://аpple.example/x":                         "https://аpple.example/x",
		"x://example.org demes://join#abc.com":            "",
		"http://user:password@elsewhere.example/ a.b.com": "https://a.b.com",
	} {
		var hrefs []string
		for _, link := range linksIn(text) {
			hrefs = append(hrefs, link.Href)
		}
		if got := strings.Join(hrefs, " "); got != want {
			t.Errorf("%q: links %q, want %q", text, got, want)
		}
	}
}

// letters are the characters of a tree, without the marks.
func letters(nodes []demes.TextNode) string {
	var all strings.Builder
	for _, node := range nodes {
		if node.Hidden != nil {
			node.Text, node.Children = "", node.Hidden
		}
		all.WriteString(node.Text + letters(node.Children))
	}
	return all.String()
}

// Whatever a member sends: no letter is lost or made up, and the tree is flat.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"**a** *b* `c`", "> - 1. x", "```\na\n```", "@a https://b.example", "*a **b* c**", "\xff*\xfe*", "~~a~~~~b~~", "||a *b|| c*"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		tree := Parse(text)
		if tree == nil || !utf8.ValidString(text) {
			return
		}
		rest := text
		for _, r := range letters(tree) {
			at := strings.IndexRune(rest, r)
			if at < 0 {
				t.Fatalf("%q was read as %s, which has more letters", text, show(tree))
			}
			rest = rest[at+1:]
		}
		if deep := depth(tree); deep > 2*maxQuotes+6 {
			t.Fatalf("%q is %d deep", text, deep)
		}
	})
}

func depth(nodes []demes.TextNode) int {
	most := 0
	for _, node := range nodes {
		most = max(most, 1+depth(node.Children))
	}
	return most
}

// The longest message that there can be is read in a moment, however unkind it
// is. The benchmark shows the numbers; here it only has to come to an end.
func TestUnkindTextsComeToAnEnd(t *testing.T) {
	for _, part := range []string{"*a ", "**", "`a``", "```\n", "> ", "- ", "@a", "a.", "www.", "_*~~", "((((", "https://a)", "1. a\n", "~~a *b ", ">\n", "a/", "a?", "@-", "http://例."} {
		Parse(strings.Repeat(part, 16<<10/len(part)), crowd...)
	}
}

func BenchmarkParse(b *testing.B) {
	for _, part := range []string{"Nothing but plain words. ", "Hello **you**, see https://example.org. ", "*a ", "`a``", "https://a)"} {
		text := strings.Repeat(part, 16<<10/len(part))
		b.Run(fmt.Sprintf("%.10s", part), func(b *testing.B) {
			for b.Loop() {
				Parse(text)
			}
		})
	}
}
