package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestCommandLinesAreReadAsMeant(t *testing.T) {
	for line, want := range map[string]string{ // | stands between arguments
		"send|- milk":                       "send|--|- milk",
		"send|-5|degrees|-c|Ducks|--json":   "send|-c|Ducks|--json|--|-5|degrees",
		"--profile|bo|send|see|->|-_-|---":  "--profile|bo|send|--|see|->|-_-|---",
		"send|-- Ann|--|--json":             "send|--|-- Ann|--json",
		"send|-hello there":                 "send|--|-hello there",
		"message|poll|Shop?|- milk|- eggs":  "message|poll|--|Shop?|- milk|- eggs",
		"app|send|four|- go":                "app|send|--|four|- go",
		"chat|rename|-= Ducks =-":           "chat|rename|--|-= Ducks =-",
		"tail|—since|2h|–n|5|––once":        "tail|--since|2h|-n|5|--once",
		"–profile|bo|run|--no‑browser":      "--profile|bo|run|--no-browser",
		"node|storage|--limit\u00a050G":     "node|storage|--limit=50G",
		"clear|-yc|- Ducks":                 "",
		"send|-cMy chat|-|—|—and so on|–ok": "",
		"send|--file|-odd.txt|--chat|—json": "",
		"send|--fiel|a.txt|- milk":          "",
		"-c|Ducks|send|hi":                  "",
		"send|- milk|--chat":                "",
		"help|send":                         "",
	} {
		got, err := cmdline.AsMeant(newTerminal().command(), strings.Split(line, "|"))
		if want == "" {
			want = line
		}
		if strings.Join(got, "|") != want || err != nil {
			t.Errorf("%s is read as %q, %v; want %s", line, got, err, want)
		}
	}
}

func FuzzAsMeant(f *testing.F) {
	for _, line := range []string{"send|- milk|-c|x", "tail|—since|2h", "app|send|-é|--|-yc", "--data"} {
		f.Add(line)
	}
	root := newTerminal().command()
	f.Fuzz(func(t *testing.T, line string) {
		args := strings.Split(line, "|")
		got, err := cmdline.AsMeant(root, args)
		if err == nil && len(got) != len(args) && (len(got) != len(args)+1 || slices.Index(got, "--") < 0) {
			t.Errorf("%q is read as %q", args, got)
		}
	})
}

func TestUsualSpellingsWorkInEveryCommand(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		s.run("new", "Ducks")
		inAWeek := time.Now().AddDate(0, 0, 7).Format(time.DateOnly)
		for _, c := range [][2]string{
			{"send|- milk", ""},
			{"send|-milk", "put the flags and then --"},
			{"chat|rename|-Ducks", "put the flags and then --"},
			{"send|-cheers", "put the flags and then --"},
			{"send|the|—original|plan", "for the flag, type --original"},
			{"send|--data|" + s.dir + "|--|-milk", ""},
			{"message|react|۱|👍", ""},
			{"tail|--once|-n|۲", "Ann: - milk"},
			{"tail|—once|—since|yesterday", "Ann: -milk"},
			{"search|milk|--since|1w|--before|tomorrow", "milk"},
			{"search|milk|--since|01/02/2026", "write 2026-02-01 or 2026-01-02"},
			{"node|storage|--limit|1,5 GB", "1.5 GB"},
			{"node|storage|--limit|50", "write 50MB or 50GB"},
			{"node|storage", "50 bytes"},
			{"invite|--json|--expires|1 week", inAWeek},
			{"invite|--expires|1y", "demes://join"},
			{"chat|notify|--mute|2 days", ""},
			{"chats", "muted"},
			{"chat|settings|--disappear|1 month", "use days"},
			{"chat|settings|--disappear|P7D", ""},
			{"chat|settings", "disappear after 7d\n"},
			{"chat|settings|--disappear|1.440m", "for thousands, write 1440"},
			{"chat|settings|--disappear|off", ""},
			{"node|storage|--limit|2.000MB", "for thousands, write 2000"},
			{"search|milk|--since|26.12.", "write the date like"},
			{"account|rename|J\xfcrgen", "not UTF-8"},
			{"chat|rename|K\xf6ln", "not UTF-8"},
			{"send|\\ufffd is \ufffd", ""},
		} {
			if got := s.run(strings.Split(c[0], "|")...); !strings.Contains(got, c[1]) || c[1] == "" && got != "" {
				t.Errorf("%s says %q, want %q", c[0], got, c[1])
			}
		}
	})
}
