package richtext

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/demes-chat/demes"
)

// crowd are the members of a chat, by their accounts.
var crowd = []Person{
	{"ann", "Ann"}, {"ann", "Ann"}, {"annlee", "Ann Lee"}, {"ben", "Ben Lee"}, {"cy1", "Cy Bo"}, {"cy2", "Cy Do"},
	{"7k2q-dee", "Dee"}, {"9x4m-dee", "Dee"}, {"fake", "Dee · 7k2q"}, {"jose", "José"}, {"rene", "Rene"}, {"rené", "René"},
	{"obrien", "O’Brien"}, {"luc", "Jean-Luc"}, {"eve", "Eve 🌸"}, {"ann2", "Ann 🌙"}, {"fox", "🦊"}, {"work", "Flo (work)"},
	{"zhang", "张三"}, {"zhangf", "张三丰"}, {"li", "李四"}, {"yamada", "山田\u3000太郎"}, {"minsu", "민수"},
	{"som", "สมชาย"}, {"ali", "علی"}, {"alireza", "علی\u200cرضا"}, {"dan", "דן"}, {"ram", "राम"},
	{"farhan", "\u095eरहान"}, {"zoya", "जोया"}, {"chand", "चाँद"}, {"reem", "ريم"},
	{"isik", "Işık"}, {"strauss", "Strauß"}, {"nikos", "Νίκος"}, {"snake", "_a_b_"}, {"dr", "J. R. Roy"}, {"mueller", "Cy Müller"},
}

// marked writes the mentions of a message that mean somebody.
func marked(tree []demes.TextNode) (all []string) {
	for _, node := range tree {
		if len(node.Accounts) > 0 {
			all = append(all, node.Text+"="+strings.Join(node.Accounts, ","))
		}
		all = append(all, marked(node.Children)...)
	}
	return all
}

var mentionCases = map[string]string{
	"hi @Ann!": "@Ann=ann", "@ANN": "@ANN=ann", "@Anna": "", "@Ann a cat": "@Ann=ann", "@ Ann": "", "＠Ann": "＠Ann=ann", "(@Ann)": "@Ann=ann", "❤️@Ann❤️": "@Ann=ann",
	"@Ann Lee, hi": "@Ann Lee=annlee", "@Ann\u00a0Lee": "@Ann\u00a0Lee=annlee", "@Ann Leeds": "@Ann=ann", "@Ann\nLee": "@Ann=ann",
	"@Ben\u00a0Lee": "@Ben\u00a0Lee=ben", "@ben come": "@ben=ben", "@Lee": "", "@Cy": "", "@Cy Do": "@Cy Do=cy2", "@J. R. Roy.": "@J. R. Roy=dr",
	"@Dee": "@Dee=7k2q-dee,9x4m-dee", "@Dee · 7k2q hi": "@Dee · 7k2q=7k2q-dee", "@Dee\u00a0·\u00a09x4m": "@Dee\u00a0·\u00a09x4m=9x4m-dee", "@Dee · come": "@Dee=7k2q-dee,9x4m-dee",
	"@Ann's": "@Ann=ann", "@Ann’s": "@Ann=ann", "@Ann: hi": "@Ann=ann", "@Ann.": "@Ann=ann", "@Ann-Marie": "", "@Ann_2": "", "@Ann2": "", "@Ann - hi": "@Ann=ann",
	"@Ann/@Ben": "@Ann=ann @Ben=ben", "\u200f@\u2068Ann\u2069": "@\u2068Ann=ann",
	"info@ann.example": "", "me@Ann": "", "@ann.example": "", "@ann@social.example": "", "https://social.example/@Ann": "", "social.example/@Ann": "",
	"`@Ann`": "", "```\n@Ann\n```": "", "**@Ann**": "@Ann=ann", "_@Ann_": "@Ann=ann", "> @Ann": "@Ann=ann", "- @Ann": "@Ann=ann",
	"@Jose\u0301": "@Jose\u0301=jose", "@jose": "@jose=jose", "@Rene": "@Rene=rene", "@Rene\u0301": "@Rene\u0301=rené",
	"@O'Brien": "@O'Brien=obrien", "@OBrien": "@OBrien=obrien", "@Jean-Luc": "@Jean-Luc=luc", "@jean luc": "@jean luc=luc", "@_a_b_": "@_a_b_=snake",
	"@Eve 🌸 hi": "@Eve 🌸=eve", "@Ann 🌙": "@Ann 🌙=ann2", "@Eve hi": "@Eve=eve", "@🦊hi": "@🦊=fox", "@Flo (work)": "@Flo (work)=work", "@Flo\u00a0work": "@Flo\u00a0work=work",
	"请@张三看一下": "@张三=zhang", "@张三丰你好": "@张三丰=zhangf", "@张三@李四": "@张三=zhang @李四=li", "@Annさん": "@Ann=ann", "@山田 太郎さん": "@山田 太郎=yamada",
	"@山田太郎さん": "@山田太郎=yamada", "@Cy Mueller": "@Cy Mueller=mueller",
	"@山田さん": "@山田=yamada", "@민수님": "@민수=minsu", "@민숙": "", "ถาม@สมชายหน่อย": "@สมชาย=som",
	"سلام @علي،": "@علي=ali", "و@علی": "@علی=ali", "@علی\u200cرضا": "@علی\u200cرضا=alireza", "@علیرضا": "@علیرضا=alireza", "@علی\u200cاکبر": "", "ל@דן": "@דן=dan",
	"@फरहान": "@फरहान=farhan", "@ज\u093cोया": "@ज\u093cोया=zoya", "@चांद": "@चांद=chand", "ل@ريم": "@ريم=reem", "@كريم": "",
	"@राम।": "@राम=ram", "@रामू": "", "@IŞIK'a": "@IŞIK=isik", "@STRAUSS": "@STRAUSS=strauss", "@ΝΙΚΟΣ": "@ΝΙΚΟΣ=nikos",
}

func TestWhomAMentionMeans(t *testing.T) {
	for text, want := range mentionCases {
		if got := strings.Join(marked(Parse(text, crowd...)), " "); got != want {
			t.Errorf("%q mentions %q, want %q", text, got, want)
		}
	}
}

func TestAPersonIsMentionedInAnyForm(t *testing.T) {
	forms := []func(string) string{norm.NFC.String, norm.NFD.String, strings.ToUpper, strings.ToLower, strings.NewReplacer(" ", "\u00a0", "’", "'").Replace}
	rapid.Check(t, func(t *rapid.T) {
		who := rapid.SampledFrom(crowd).Filter(func(p Person) bool { return p.Account != "fake" }).Draw(t, "who")
		name := forms[rapid.IntRange(0, len(forms)-1).Draw(t, "form")](who.Name)
		text := rapid.SampledFrom([]string{"", "hi ", "(", "你好", "> "}).Draw(t, "before") + "@" + name +
			rapid.SampledFrom([]string{"", ", hi", "’s", "。", "؟", "\nhi"}).Draw(t, "after")
		if tree := Parse(text, crowd...); !Mentions(tree, who.Account) || len(marked(tree)) != 1 {
			t.Fatalf("%q mentions %q, want %s", text, marked(tree), who.Account)
		}
	})
}

// Whatever members are called: a mention is a part of the text, and means only them.
func FuzzMentions(f *testing.F) {
	f.Add("@Ann Lee · a1234 `@Ann`", "Ann Lee")
	f.Add("＠-'@\u200c张", "-'")
	f.Add("@\u0301a@", "\u0301")
	f.Fuzz(func(t *testing.T, text, name string) {
		for _, mention := range marked(Parse(text, Person{"a1234", name})) {
			said, is := strings.CutSuffix(mention, "=a1234")
			if !is || !strings.Contains(text, said) || slices.Contains([]string{"@", "＠"}, said) {
				t.Fatalf("%q has the mention %q of %q", text, mention, name)
			}
		}
	})
}

func TestAResolvedTextReadsAsItsAuthorReadIt(t *testing.T) {
	for text, want := range mentionCases {
		got := strings.Join(marked(ParseResolved(text, Resolve(text, nil, crowd))), " ")
		if got != want {
			t.Errorf("%q mentions %q, want %q", text, got, want)
		}
	}
}

func TestAllMeansEverybodyOnlyAsAWholeName(t *testing.T) {
	known, people := []Mention{{Name: Everybody, IsAll: true}}, []Person{{"a", "All"}, {"s", "All Stars"}}
	for text, want := range map[string]bool{"@all": true, "hi @All!": true, "||@all||": true, "@allen": false, "@All Stars": false, "`@all`": false, "me@all": false} {
		if got := MentionsAll(ParseResolved(text, Resolve(text, known, people))); got != want {
			t.Errorf("%q mentions everybody: %t, want %t", text, got, want)
		}
	}
}
