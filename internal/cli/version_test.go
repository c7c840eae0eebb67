package cli

import (
	"runtime/debug"
	"testing"
)

func TestVersionTellsHowTheProgramWasBuilt(t *testing.T) {
	clone := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: modified}}
	}
	for _, c := range []struct {
		how      string
		main     debug.Module
		settings []debug.BuildSetting
		want     string
	}{
		{"go install at a tag", debug.Module{Version: "v0.1.0"}, nil, "0.1.0"},
		{"go install at a commit", debug.Module{Version: "v0.1.1-0.20261226172851-0123456789ab"}, nil, devVersion + ".20261226172851-0123456789ab"},
		{"go build before any tag", debug.Module{Version: "v0.0.0-20261226172851-0123456789ab+dirty"}, clone("true"), devVersion + ".20261226172851-0123456789ab+dirty"},
		{"go build at a tag", debug.Module{Version: "v0.1.0"}, clone("false"), "0.1.0"},
		{"go build with changes", debug.Module{Version: "v0.1.0+dirty"}, clone("true"), "0.1.0+dirty"},
		{"go run, or no git", debug.Module{Version: "(devel)"}, nil, devVersion},
		{"a commit without a version", debug.Module{Version: "(devel)"}, clone("false"), devVersion + "+0123456789ab"},
		{"the same with changes", debug.Module{Version: "(devel)"}, clone("true"), devVersion + "+0123456789ab.dirty"},
		{"replaced in another module", debug.Module{Version: "v0.1.0", Replace: &debug.Module{Path: "../demes"}}, nil, devVersion},
	} {
		if got := versionOf(&debug.BuildInfo{Main: c.main, Settings: c.settings}); got != c.want {
			t.Errorf("%s: the version is %q, want %q", c.how, got, c.want)
		}
	}
}
