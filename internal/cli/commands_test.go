package cli

import (
	"context"
	"strings"
	"testing"
)

func TestAHintLeadsToTheCommandThatWasMeant(t *testing.T) {
	for typed, want := range map[string]string{
		"vote 1 a": "did you mean message vote?", "reply 1 x": "did you mean message thread?", "mute": "chat notify?",
		"unpin": "did you mean message pin --off or chat pin --off?", "pin 1": "did you mean message pin or chat pin?", "devices add": "did you mean device?",
		"membres": "did you mean member?", "chat mute": "did you mean notify?", "sedn hi": "did you mean send?",
		"unstar": "message star --off?", "unarchive": "chat archive --off?", "starred": "message stars?", "device link": "did you mean add?", "add-device": "device add?",
		"stop": "did you mean node stop?", "get a.txt": "did you mean file save?", "chat archive Trip": "name a chat with -c", "chat rename Trip Hike": "name a chat with -c",
	} {
		term := newTerminal()
		if code := term.execute(t.Context(), append(words(typed), "--data", t.TempDir())); code != exitUsage || !strings.Contains(term.err.String(), want) {
			t.Errorf("demes %s ends with %d and says %q, want %q", typed, code, term.err.String(), want)
		}
	}
}

func TestVerbsWorkAndOffUndoes(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		for _, step := range []struct{ do, look, want string }{
			{"message poll Lunch? yes no", "message list --once", "Lunch?"},
			{"message pin 1", "message pins", "Lunch?"},
			{"message vote 1 yes", "tail --once", "Ann"},
			{"chat rename Geese", "chat list", "Geese"},
			{"chat describe south", "chat describe", "south"},
			{"member role Bo admin", "member list", "admin"},
		} {
			s.run(words(step.do)...)
			s.rest()
			if !strings.Contains(s.output(step.look), step.want) {
				t.Errorf("after %q, %q lacks %q", step.do, step.look, step.want)
			}
		}
		for _, step := range []struct{ do, look, gone string }{
			{"message pin 1 --off", "message pins", "Lunch?"},
			{"message vote 1 yes --off", "tail --once --json", `"by":["`},
			{"chat describe --off", "chat describe", "south"},
		} {
			before := s.output(step.look)
			s.run(words(step.do)...)
			s.rest()
			if !strings.Contains(before, step.gone) || strings.Contains(s.output(step.look), step.gone) {
				t.Errorf("%q has not taken %q out of %q", step.do, step.gone, before)
			}
		}
	})
}

func TestACommandThatMayBeAWrongGuessSaysWhatItHasDone(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		for typed, want := range map[string]string{"message poll vote 3 1": "demes message vote", "message poll Tea? yes no": ""} {
			term := s.terminal()
			code := term.execute(t.Context(), append(words(typed), "--data", s.dir))
			if said := term.err.String(); code != 0 || !strings.Contains(said, want) || want == "" && said != "" {
				t.Errorf("demes %s ends with %d and says %q, want %q", typed, code, said, want)
			}
		}
	})
}

// output returns what a command prints.
func (s *scene) output(line string) string {
	term := s.terminal()
	term.execute(context.Background(), append(words(line), "--data", s.dir))
	return term.out.String()
}
