package main

import (
	"cmp"
	"context"
	"fmt"
	"log"

	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/web"
)

// page is one person's API server. Its port, token and browsers stay when their node restarts.
type page struct {
	port     int // 0: not chosen yet
	token    string
	origin   string // of a proxy in front of it; empty: none
	browsers memoryFile
	end      func() // nil: it is not served
}

// memoryFile implements signin.Kept.
type memoryFile struct{ data []byte }

func (f *memoryFile) Read() ([]byte, error)   { return f.data, nil }
func (f *memoryFile) Write(data []byte) error { f.data = data; return nil }

func (p *page) address() string {
	return cmp.Or(p.origin, fmt.Sprintf("http://localhost:%d", p.port)) + "/#token=" + p.token
}

// serve serves a person's running node until stop.
func (p *page) serve(person *nodetest.Person) error {
	listeners, port, err := api.Listen(p.port)
	if err != nil {
		return err
	}
	p.port = port
	server := api.New(api.Config{Node: person.Node, Browsers: &p.browsers, UI: web.Dist(), Port: port, Origin: p.origin, Token: p.token})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(ctx, listeners, 0); err != nil {
			log.Printf("serve the page of %s: %v", person.Name, err)
		}
	}()
	p.end = func() { cancel(); <-ended }
	return nil
}

func (p *page) stop() {
	if p.end != nil {
		p.end()
		p.end = nil
	}
}
