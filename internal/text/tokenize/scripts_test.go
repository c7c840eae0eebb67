package tokenize_test

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"
	"pgregory.net/rapid"

	"github.com/demes-chat/demes/internal/text/tokenize"
)

func init() {
	if os.Getenv("DEMES_LONG") == "" {
		_ = flag.Set("rapid.seed", "1") // flags of the command line come later
	}
}

// searches are queries with a text, in which brackets stand around what is found. A text without
// brackets must not be found.
var searches = map[string][][2]string{
	"Latin": {
		{"STRASSE", "in der [Straße]"}, {"straße", "[STRASSE] 5"}, {"gross", "[GROẞ]"}, {"lodz", "do [Łódź]"}, {"Łódź", "[Lodz]"},
		{"oresund", "[Øresund]"}, {"da nang", "[Đà] [Nẵng]"}, {"aero", "[Ærø]"}, {"coeur", "mon [cœur]"}, {"œuf", "un [oeuf]"},
		{"thor", "[Þór]"}, {"gudrun", "[Guðrún]"}, {"hamrun", "[Ħamrun]"}, {"istanbul", "[İstanbul]"}, {"ISPARTA", "[ısparta]"},
		{"kirmizi", "[kırmızı]"}, {"ışık", "[IŞIK]"}, {"mueller", "Frau [Müller]"}, {"muller", "Frau [Müller]"}, {"Grüße", "viele [Gruesse]"},
		{"aarhus", "[Århus]"}, {"djokovic", "[Đoković]"}, {"Cafe\u0301", "[Café]"}, {"café", "[Cafe\u0301] noir"}, {"ştefan", "[Ștefan]"},
		{"office", "the [oﬃce]"}, {"ijs", "[ĳs]"}, {"bold", "[𝐁𝐨𝐥𝐝]"}, {"full", "[ＦＵＬＬ]"}, {"ＦＵＬＬ", "[full]"}, {"baki", "[Bakı]"},
		{"rasse", "[Straße]"},
	},
	"signs within words": {
		{"don't", "I [don’t]"}, {"don’t", "I [don't]"}, {"dont", "I [don’t]"}, {"don't", "I [dont]"}, {"geht's", "wie [geht´s]"},
		{"ecole", "l’[école]"}, {"hawaii", "[Hawaiʻi]"}, {"o'zbek", "[Oʻzbek]"}, {"м'яч", "[мʼяч]"}, {"“lake”", `the "[lake]"`},
		{"lake", "„[lake]“ «x»"}, {"email", "an [e-mail]"}, {"e‑mail", "an [email]"}, {"well-known", "[well] [known]"}, {"plan", "[plan]-b"},
		{"donaudampfer", "[Donau\u00addampfer]"}, {"Donau\u00addampfer", "[Donaudampfer]"}, {"collegi", "[col·legi]"},
		{"\u200elake\u200f", "a \u2068[lake]\u2069"}, {"\ufefflake", "[lake]"}, {"two", "one\u200b[two]"}, {"onetwo", "one two"},
	},
	"Greek and Cyrillic": {
		{"ΟΔΟΣ", "η [οδός]"}, {"οδος", "[ΟΔΟΣ]"}, {"οδοσ", "[οδός]"}, {"αθηνα", "[Ἀθῆνα]"}, {"προιον", "[προϊόν]"},
		{"елка", "[Ёлка]"}, {"ёж", "[еж]"}, {"замок", "[за\u0301мок]"}, {"мой", "[мои\u0306]"}, {"мой", "мои"}, {"ганок", "[ґанок]"},
		{"თბილისი", "[ᲗᲑᲘᲚᲘᲡᲘ]"}, {"երեւան", "[Երևան]"},
	},
	"Arabic and Hebrew": {
		{"كتاب", "[کتاب]"}, {"علی", "[علي]"}, {"احمد", "[أَحْمَد]"}, {"إسلام", "[اسلام]"}, {"مدرسه", "[مدرسة]"}, {"مصطفي", "[مصطفى]"},
		{"مرحبا", "[مرحـــبا]"}, {"سلام", "[ﺳﻼﻡ]"}, {"الحمد", "[ٱلْحَمْدُ]"}, {"خانه", "[خانۀ]"}, {"كتاب", "في [الكتاب]"}, {"الله", "[ﷲ]"},
		{"میخواهم", "[می\u200cخواهم]"}, {"می\u200cخواهم", "[میخواهم]"}, {"می خواهم", "[می]\u200c[خواهم]"}, {"می\u200cخواهم", "[می] [خواهم]"},
		{"خواهم", "می\u200c[خواهم]"}, {"لاهور", "[لاہور]"}, {"پل", "بل"},
		{"שלום", "[שָׁלוֹם]"}, {"שָׁלוֹם", "[שלום]"}, {"ספר", "בית־[ספר]"}, {`צה"ל`, "[צה״ל]"}, {"צהל", "[צה״ל]"}, {"שלום", "[שלומי]"},
	},
	"Arabic's joined letters": {
		{"محمد", "جاء علي [ومحمد]"}, {"سيارة", "[بسيارة]"}, {"فاطمة", "قلت [لفاطمة]"}, {"ذهب", "[فذهبنا]"}, {"قمر", "[كقمر]"}, {"علي", "[وَعَلِي]"},
		{"ومحمد", "جاء [محمد]"}, {"لفاطمة", "[فاطمة]"}, {"والبيت", "[البيت]"}, {"البيت", "[للبيت]"}, {"والبيت", "[بيت]"}, {"المدرسة", "[مدرسة]"},
		{"كتاب", "تابع"}, {"فكرة", "بكرة"}, {"ولد", "لد"}, {"حمد", "محمد"}, {"محمد", "حمد"},
	},
	"digits": {
		{"1403", "سال [۱۴۰۳]"}, {"۱۲", "[١٢]"}, {"٢٠", "at [20]"}, {"25", "[२५]"}, {"25", "ห้อง[๒๕]"}, {"12", "[１２]時"}, {"3", "第[３]章"}, {"7", "[၇]"},
	},
	"Chinese, Japanese and Korean": {
		{"らーめん", "[ラーメン]屋"}, {"スシ", "お[すし]"}, {"ガイド", "ﾂｱｰ[ｶﾞｲﾄﾞ]です"}, {"ﾊﾟﾝ", "[パン]を"}, {"がっこう", "[か\u3099っこう]へ"},
		{"かき", "かぎ"}, {"か", "か\u3099"}, {"葛城", "[葛\U000e0100城]市"}, {"ジョンスミス", "[ジョン・スミス]"}, {"京都", "[京都]と[京都]"},
		{"神", "[\ufa19]社"}, {"霞ケ関", "[霞ヶ関]"}, {"iphone", "新しい[iPhone]を"}, {"平成", "[㍻]"},
		{"한국", "[\u1112\u1161\u11ab\u1100\u116e\u11a8]어"}, {"\u1112\u1161\u11ab\u1100\u116e\u11a8", "대[한국]"}, {"서울", "[서울]에서"},
		{"ㅋㅋ", "[ㅋㅋ]ㅠㅠ"}, {"하", "한"},
	},
	"South and Southeast Asia": {
		{"ข้าว", "กิน[ข้าว]กัน"}, {"ข้าว", "ข่าว"}, {"น้ำ", "ดื่ม[น้ำ]เย็น"}, {"น้ำ", "[น\u0e4d\u0e49\u0e32]"}, {"แมว", "[เเมว]"}, {"เย็น", "น้ำ[เย็น]"},
		{"กินข้าว", "[กิน\u200bข้าว]"}, {"ก", "[กิ]น"}, {"ລາວ", "ພາສາ[ລາວ]"}, {"ຫນ້າ", "[ໜ້າ]"}, {"ខ្មែរ", "ភាសា[ខ្មែរ]។"},
		{"ភាសាខ្មែរ", "[ភាសា\u200bខ្មែរ]"}, {"ខ្មែរ។", "[ខ្មែរ]"}, {"မြန်မာ", "[မြန်မာ]စာ"}, {"သင\u1037\u103a", "[သင\u103a\u1037]"},
		{"काम", "मेरा [काम]।"}, {"कम", "काम"}, {"कुल", "कल"}, {"\u095bरूर", "[ज\u093cरूर]"}, {"जरूर", "[\u095bरूर]"}, {"ज\u093cरा", "[जरा]"},
		{"बाज\u093cार", "[बाजार] चलो"}, {"\u095eोन", "[फोन]"}, {"फोन", "[टेली\u095eोन]"}, {"मां", "[माँ] आ गई"}, {"गाँव", "[गांव]"}, {"हाँ", "हा"},
		{"क्षमा", "[क्\u200dषमा]"}, {"கொடு", "[க\u0bc6\u0bbeடு]"}, {"படம்", "பாடம்"}, {"അവൻ", "[അവന്\u200d]"}, {"ශ්රී", "[ශ්\u200dරී]"},
		{"ᠮᠣᠩᠭᠣᠯ", "[ᠮᠣᠩᠭ\u180bᠣᠯ]"},
	},
	"emoji": {
		{"❤", "I [❤️] it"}, {"❤️", "I [❤] it"}, {"👍", "ok[👍🏽]"}, {"👍🏿", "[👍🏻]!"}, {"👍", "👎"}, {"👩", "[👩🏽‍🚀]"}, {"👩‍🚀", "[👩🏽‍🚀]"}, {"👩‍🚀", "👩 🚀"},
		{"🇩🇪", "🇫🇷[🇩🇪]"}, {"🇩🇪", "🇦🇩🇪🇸"}, {"🎉", "好[🎉][🎉]"}, {"\U0001fae9", "so [\U0001fae9]"}, {"↔️", "a [↔] b"}, {"ok", "❤️[ok]"},
		{scotland, "[" + scotland + "]"}, {scotland, "🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f"},
	},
}

const scotland = "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"

var brackets = strings.NewReplacer("[", "", "]", "")

// indexed reports whether the index would return a text for a query.
func indexed(query tokenize.Query, text string) bool {
	has := tokenize.Of(text)
	return !slices.ContainsFunc(query.Terms(), func(term string) bool { return !tokenize.Has(has, term) })
}

func TestSearchFollowsEachScript(t *testing.T) {
	for kind, all := range searches {
		for _, one := range all {
			query, want := tokenize.Parse(one[0]), one[1]
			text, got := brackets.Replace(want), ""
			found := query.Find(text)
			if !indexed(query, text) {
				found = nil
			}
			for _, part := range tokenize.Snippet(text, found) {
				if part.Found {
					part.Text = "[" + part.Text + "]"
				}
				got += part.Text
			}
			if got != want {
				t.Errorf("%s: %q finds %q, want %q", kind, one[0], got, want)
			}
		}
	}
}

// forms are what keyboards, editors and systems make of a text.
var forms = []func(string) string{
	norm.NFC.String, norm.NFD.String, width.Widen.String, cases.Fold().String, strings.ToLower,
	func(text string) string { return cases.Upper(language.Turkish).String(text) },
	func(text string) string { return cases.Upper(language.Greek).String(text) },
	strings.NewReplacer("'", "’", "-", "‑", " ", "\u00a0", "1", "۱", "ك", "ک", "ي", "ی", "か", "カ", "❤", "❤️", "👍", "👍🏾", "a", "a\u00ad").Replace,
	func(text string) string { return "\u200f" + text + "\u200e" },
}

func TestATextIsFoundInAnyForm(t *testing.T) {
	words := strings.Fields("Straße Łódź İzmir ılık café l'été Wi-Fi 1914 οδός Ёжик чай كتاب علي שָׁלוֹם かぎ ガス 東京 한국어 น้ำ किताब ❤ 👍 Việt")
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom(words), 1, 4).Draw(t, "words"), " ")
		changed := func(what string) string {
			out := text
			for _, i := range rapid.SliceOfN(rapid.IntRange(0, len(forms)-1), 0, 3).Draw(t, what) {
				out = forms[i](out)
			}
			return out
		}
		written, typed := changed("written"), changed("typed")
		if query := tokenize.Parse(typed); !indexed(query, written) || len(query.Find(written)) == 0 {
			t.Fatalf("%q does not find %q", typed, written)
		}
		if fit := tokenize.FitOf(typed, written); fit < tokenize.Folded {
			t.Fatalf("%q fits the name %q only by %d", typed, written, fit)
		}
	})
}

func TestEveryLetterIsFoundInItsOtherCase(t *testing.T) {
	fold := cases.Fold()
	for r := range rune(0x1f000) {
		letter := string(r)
		// An iota below a Greek letter counts as an accent.
		if unicode.In(r, unicode.Lu, unicode.Ll, unicode.Lt) && !strings.Contains(norm.NFD.String(letter), "\u0345") && tokenize.Key(letter) != tokenize.Key(fold.String(letter)) {
			t.Errorf("%q is compared as %q, but %q as %q", letter, tokenize.Key(letter), fold.String(letter), tokenize.Key(fold.String(letter)))
		}
	}
}
