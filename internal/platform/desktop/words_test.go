package desktop

import "testing"

func TestTheLanguageIsTheOneThatTheEnvironmentAsksFor(t *testing.T) {
	for env, want := range map[[3]string]Language{
		{"", "", ""}:                       "en",
		{"", "", "de_AT.UTF-8"}:            "de",
		{"", "C", "de_DE@euro"}:            "en",
		{"", "", "fr_FR.UTF-8"}:            "en",
		{"pt_BR:fa:en", "", "de_DE.UTF-8"}: "fa",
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
