package labcmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/lab/load"
)

func loadOf(line string) (*load.Config, error) {
	var flags loadFlags
	command := &cobra.Command{}
	command.Flags().String("play", "", "")
	flags.add(command)
	if err := command.ParseFlags(strings.Fields(line)); err != nil {
		return nil, err
	}
	return flags.config(command)
}

func TestTheFlagsOfALoad(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, lasts := range map[string]time.Duration{
		"--load 200 --hours 8": 8 * time.Hour, "--load 0.5 --hours 0.01": 36 * time.Second, "--load 200": 0,
	} {
		if cfg, err := loadOf(line + " --seed 0"); err != nil || cfg.Lasts != lasts || cfg.Seed != 0 {
			t.Errorf("%s: %+v, %v", line, cfg, err)
		}
	}
	if cfg, err := loadOf(""); cfg != nil || err != nil {
		t.Errorf("no flags: %+v, %v", cfg, err)
	}
	bad := map[string]string{
		"--hours 1": "--hours needs --load", "--no-faults": "--no-faults needs --load", "--load 1 --play split": "do not go together",
		"--load 1 --report=": "needs the name", "--load 1 --report none/r.html": "none/r.html", "--load 1 --hours 1e-9": "--hours takes",
	}
	for _, value := range []string{"0", "-1", "NaN", "Inf", "1e300"} {
		bad["--load "+value], bad["--load 1 --hours "+value] = "--load takes", "--hours takes"
	}
	for line, want := range bad {
		if _, err := loadOf(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}

func TestLabPassesItsKeyLogOnAndSaysHowToCapture(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ann's keys")
	c, err := newCapturing(new(console.Console), &file)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.flags(2), []string{"--keylog", file, "--p2p-port", strconv.Itoa(c.first + 2)}; !slices.Equal(got, want) {
		t.Errorf("the third member gets %q, want %q", got, want)
	}
	for _, want := range []string{fmt.Sprintf(`tshark -i lo -f "portrange %d-%d"`, c.first, c.first+11), `ann'\''s keys' `} {
		if !strings.Contains(c.advice("linux"), want) {
			t.Errorf("no %q in:\n%s", want, c.advice("linux"))
		}
	}
	if off, _ := newCapturing(new(console.Console), nil); off.flags(0) != nil || off.advice("linux") != "" {
		t.Errorf("a lab without a key log has %+v", off)
	}
}
