package desktop

import "testing"

func TestTheLanguageIsTheOneThatTheEnvironmentAsksFor(t *testing.T) {
	for env, want := range map[[3]string]Language{
		{"", "", ""}:                       "en",
		{"", "", "de_AT.UTF-8"}:            "de",
		{"", "C", "de_DE@euro"}:            "en",
		{"", "", "fi_FI.UTF-8"}:            "en",
		{"", "", "zh_CN.UTF-8"}:            "zh-Hans",
		{"", "", "zh_TW.UTF-8"}:            "en",
		{"sv_SE:fa:en", "", "de_DE.UTF-8"}: "fa",
		{"en_GB", "", "de_DE.UTF-8"}:       "en",
	} {
		t.Setenv("LANGUAGE", env[0])
		t.Setenv("LC_ALL", env[1])
		t.Setenv("LC_MESSAGES", "")
		t.Setenv("LANG", env[2])
		if got := UserLanguage(); got != want {
			t.Errorf("LANGUAGE, LC_ALL and LANG are %q: got %s, want %s", env, got, want)
		}
	}
}

func TestATextTakesItsPluralFormAndItsValuesAsTheyAre(t *testing.T) {
	for n, want := range map[int]string{21: "21 файл", 3: "3 файла", 5: "5 файлов"} {
		if got := Language("ru").Format("{n} files", Values{"n": n}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	got := Language("xx").Format("{n} new messages, the last one from {name}", Values{"n": 2, "name": "{n}"})
	if want := "2 new messages, the last one from {n}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
