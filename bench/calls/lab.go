package calls

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

// waitTimeout bounds the wait for something that a call needs to go on.
const waitTimeout = 30 * time.Second

// names are those of the members. Each has one computer, and the first two have the browsers.
var names = []string{"Ann", "Bo", "Cy", "Di", "Ed", "Flo", "Gus", "Hal", "Ivy"}

// lab is what all scenes of a run share.
type lab struct {
	lengths
	dir, binary string
	began       time.Time
	network     network
	rows        []row

	missing  error // why there can be no browsers
	make     browserMake
	program  string     // of the browser
	room     *room      // nil until a scene needs it
	browsers []*browser // the same
}

func newLab(o options, dir string) (l *lab, err error) {
	if err := settleIn(); err != nil {
		return nil, err
	}
	l = &lab{lengths: o.lengths, dir: dir, began: time.Now()}
	if l.binary, err = group.Build(dir); err != nil {
		return nil, err
	}
	l.make, l.program, l.missing = findBrowser(o.browser)
	if l.missing == nil {
		l.missing = soundMissing()
	}
	l.network, err = newNetwork(len(names))
	return l, err
}

// progress prints a line, with the time since the run began.
func (l *lab) progress(format string, args ...any) {
	seconds := int(time.Since(l.began).Seconds())
	fmt.Printf("%d:%02d %s\n", seconds/60, seconds%60, fmt.Sprintf(format, args...))
}

// play plays a scene, and ends its processes.
func (l *lab) play(sc scene) (err error) {
	s := &stage{lab: l, scene: sc}
	defer s.close()
	defer group.CatchFatal(&err)
	s.Group = group.New(reporter{lab: l}, l.binary, filepath.Join(l.dir, sc.name))
	if sc.browsers {
		s.prepareBrowsers()
	}
	sc.play(s)
	return nil
}

// reporter is the group.Reporter of a scene.
type reporter struct {
	group.Panicker
	lab *lab
}

func (r reporter) Logf(format string, args ...any) { r.lab.progress("  "+format, args...) }

// stage is one scene while it plays.
type stage struct {
	*lab
	*group.Group
	scene   scene
	members []*member
}

func (s *stage) prepareBrowsers() {
	if s.room == nil {
		s.room = s.openRoom()
	}
	for i := len(s.browsers); i < 2; i++ {
		s.browsers = append(s.browsers, s.openBrowser(s.network[address(i)], annsEar+channel(i)))
	}
	s.room.forget()
}

func (s *stage) close() {
	for _, b := range s.browsers {
		_ = b.do("close", nil, nil) // the next scene reports a browser that is gone
	}
	for _, m := range s.members {
		m.stopPlayer()
	}
	s.Close()
	_ = os.RemoveAll(filepath.Join(s.dir, s.scene.name))
}

// must ends the scene if there is an error.
func (s *stage) must(err error) {
	if err != nil {
		s.Fatalf("%v", err)
	}
}

// report adds a row to the table.
func (s *stage) report(what string, a aim, format string, args ...any) {
	measured := fmt.Sprintf(format, args...)
	if !a.reached {
		measured += " (**missed**)"
	}
	s.Logf("%s: %s", what, measured)
	s.rows = append(s.rows, row{s.scene.name, what, a.text, measured})
}

// folder makes a new one, which lasts for the run.
func (s *stage) folder(name string) string {
	dir, err := os.MkdirTemp(s.dir, name)
	s.must(err)
	return dir
}

// logFile returns the file for the output of the program that runs in a folder.
func (s *stage) logFile(dir string) *os.File {
	file, err := os.Create(dir + ".log")
	s.must(err)
	return file
}

// logTail returns the end of a folder's log file.
func logTail(dir string) string {
	raw, _ := os.ReadFile(dir + ".log")
	return string(raw[max(0, len(raw)-1000):])
}
