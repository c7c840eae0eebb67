package exportcmd

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

const pagesFormat = "pages"

// checkFormat checks the flags for pages against each other, and against the kind that the file's name has.
func (p part) checkFormat(kind string) error {
	switch {
	case p.format == "" && p.zone+p.language+p.clock != "":
		return console.Usagef("--zone, --language and --clock need --format pages")
	case p.format == "":
		return nil
	case p.format != pagesFormat:
		return console.Usagef("--format takes only pages; for the others, end the name with .zip, .html or .jsonl")
	case kind != "zip":
		return console.Usagef("--format pages needs a name that ends with .zip")
	case p.language != "" && !slices.Contains(transcript.Languages(), p.language):
		return console.Usagef("--language takes one of %s", strings.Join(transcript.Languages(), ", "))
	case p.clock != "" && p.clock != "12" && p.clock != "24":
		return console.Usagef("--clock takes 12 or 24")
	}
	return nil
}

func (p part) askForPages(query url.Values) {
	query.Set("format", pagesFormat)
	query.Set("language", cmp.Or(p.language, string(desktop.UserLanguage())))
	if p.zone != "" {
		query.Set("zone", p.zone)
	}
	if p.clock != "" {
		query.Set("clock", p.clock)
	}
}
