package importcmd

import (
	"context"
	"io"
	"net/url"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// show prints the messages that an import has added; with --json, one on each line.
func show(ctx context.Context, t *task.Task, v demes.ImportView) error {
	if why := v.Problem; why != nil {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	t.PrintResult(nil, "Imported from %s by %s. The people in it have not signed it.\n\n", messenger(v), console.Plain(wording.NameOf(v.By)))
	for after := 0; ; {
		page, err := client.Get[demes.ImportedPage](ctx, t.Node, t.InChat("imports", v.ID, "messages")+"?limit=1000&after="+strconv.Itoa(after))
		if err != nil {
			return err
		}
		for _, m := range page.Messages {
			printMessage(t, m, "", m)
		}
		after = page.Next
		if after == 0 {
			return nil
		}
	}
}

// showPast prints the messages of all imports as one list, each with the id of its import.
func showPast(ctx context.Context, t *task.Task, all []demes.ImportView) error {
	for _, one := range all {
		if why := one.Problem; why != nil {
			t.Warn("The import "+wording.Short(one.ID)+" is left out", why.Title+". "+why.Detail)
		}
	}
	t.PrintResult(nil, "Imported from another messenger. The people in it have not signed it.\n\n")
	for from := "since=1900-01-01T00:00:00Z"; ; {
		page, err := client.Get[demes.PastPage](ctx, t.Node, t.InChat("past")+"?limit=200&"+from)
		for _, v := range page.Messages {
			m := demes.ImportedMessage{Number: v.Imported.Number, Name: v.Author.Name, SentAt: v.SentAt, Text: v.Text, Edited: v.Imported.Edited, Missing: v.Imported.Missing}
			m.Spoiler, m.Doubtful = v.Imported.Spoiler, v.Imported.Doubtful
			for _, f := range v.Files {
				m.File = &demes.ImportedFile{Name: f.Name, Type: f.Type, Size: f.Size}
			}
			printMessage(t, pastMessage{m, v.Imported.Import}, wording.Short(v.Imported.Import)+" ", m)
			from = "after=" + url.QueryEscape(v.ID)
		}
		if !page.HasNewer {
			return err
		}
	}
}

type pastMessage struct {
	demes.ImportedMessage
	Import string `json:"import"`
}

func printMessage(t *task.Task, asJSON any, prefix string, m demes.ImportedMessage) {
	text := richtext.Unescape(m.Text)
	if m.Doubtful {
		text = "[perhaps a notice] " + text
	}
	if m.File != nil {
		text = "[" + m.File.Name + "] " + text
	} else if m.Missing {
		text = "[a file that the export lacks] " + text
	}
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		lines = append(lines, console.Plain(line))
	}
	t.PrintResult(asJSON, "%s%6d  %s  %s: %s\n", prefix, m.Number, wording.Minute(m.SentAt), console.Plain(m.Name), strings.Join(lines, "\n        | "))
}

func writeFile(ctx context.Context, t *task.Task, v demes.ImportView, number string) error {
	if n, err := strconv.Atoi(number); err != nil || n < 1 {
		return console.Usagef("%s is not the number of a message", console.InQuotes(number))
	}
	if console.IsTerminal(t.Stdout) {
		return console.Usagef("a file is not for the terminal: add > and a name")
	}
	content, err := t.Node.ReadImportedFile(ctx, t.Chat.ID, v.ID, number)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	_, err = io.Copy(t.Stdout, content)
	return err
}
