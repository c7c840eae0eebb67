package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// role is a person, and where they live. A distance is a round trip in milliseconds.
type role struct {
	name string
	x, y float64
}

var cast = []role{{"alice", 0, 0}, {"bob", 14, 6}, {"carol", 30, 38}, {"dmitri", 22, -9}, {"Esra", 95, 40}}

// stage is the people's nodes and their pages.
type stage struct {
	*nodetest.World
	pages map[*nodetest.Person]*page
	cut   map[*nodetest.Person]bool // these reach only each other
	chat  demes.ChatID              // the one that commands are about
	ago   atomic.Int64              // by how many milliseconds all wall clocks are behind, while a scene writes its past
}

// failure is the panic by which the world gives up a step.
type failure struct{ error }

// catch turns a failure into the result of the function that defers it.
func catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case failure:
		*err = cause.error
	default:
		panic(cause)
	}
}

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func newStage(dir string) *stage {
	fatal := func(args ...any) { check(errors.New(fmt.Sprint(args...))) }
	return &stage{World: nodetest.New(nodetest.Config{Fatal: fatal, Dir: dir}), pages: map[*nodetest.Person]*page{}}
}

// open starts the nodes, sets a scene, and serves the pages.
func (s *stage) open(scene string, port int, origin string) (err error) {
	defer catch(&err)
	set, known := scenes[scene]
	if !known {
		return fmt.Errorf("there is no scene %q; see --help", scene)
	}
	s.setClocks(pastBegins)
	for _, r := range cast {
		s.Add(r.name, s.configure)
	}
	set(s)
	s.setClocks(0)
	s.setLinks()
	for i, p := range s.People() {
		s.pages[p] = &page{token: signin.NewToken()}
		if port != 0 {
			s.pages[p].port = port + i
		}
		if i == 0 {
			s.pages[p].origin = origin
		}
		check(s.pages[p].serve(p))
	}
	return nil
}

func (s *stage) close() {
	for _, page := range s.pages {
		page.stop()
	}
	s.Close()
}

func (s *stage) configure(cfg *node.Config) {
	cfg.Timing.Replace = 0 // the usual time, in which a developer can end a majority one by one
	clock := node.Clock(0)
	cfg.Now = func() demes.Now {
		now := clock()
		now.Wall -= s.ago.Load()
		return now
	}
}

func (s *stage) setClocks(ago time.Duration) { s.ago.Store(ago.Milliseconds()) }

// setLinks gives each link its delay, and cuts those between the two sides.
func (s *stage) setLinks() {
	people := s.People()
	for i, p := range people {
		var faults []demes.LinkFault
		for j, other := range people {
			if i != j {
				roundTrip := math.Hypot(cast[i].x-cast[j].x, cast[i].y-cast[j].y)
				delay := roundTrip / 4 // both ends add theirs, in both directions
				faults = append(faults, demes.LinkFault{Peer: other.DeviceID.String(), DelayMs: delay, Cut: s.cut[p] != s.cut[other]})
			}
		}
		if p.Running() {
			check(p.SetFaults(context.Background(), faults))
		}
	}
}
