package api

import (
	"encoding/json"
	"net/http"
	"net/http/pprof"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/demes-chat/demes/internal/node"
)

type metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	read func(node.Stats) float64
}

func newMetric(name, help string, kind prometheus.ValueType, read func(node.Stats) float64) metric {
	return metric{prometheus.NewDesc("demes_"+name, help, nil, nil), kind, read}
}

var metrics = []metric{
	newMetric("chats", "Chats of this node.", prometheus.GaugeValue, func(s node.Stats) float64 { return float64(s.Chats) }),
	newMetric("connections", "Devices that are connected.", prometheus.GaugeValue, func(s node.Stats) float64 { return float64(s.Connections) }),
	newMetric("messages_total", "Messages settled on this device.", prometheus.CounterValue, func(s node.Stats) float64 { return float64(s.Messages) }),
	newMetric("elections_total", "Changes of host that this device saw.", prometheus.CounterValue, func(s node.Stats) float64 { return float64(s.Elections) }),
	newMetric("chat_wakeups_total", "How often a chat looked for work.", prometheus.CounterValue, func(s node.Stats) float64 { return float64(s.WakeUps) }),
	newMetric("store_commits_total", "Transactions of the store.", prometheus.CounterValue, func(s node.Stats) float64 { return float64(s.Commits) }),
	newMetric("store_commit_seconds_total", "Time that the transactions took.", prometheus.CounterValue, func(s node.Stats) float64 { return s.CommitSeconds }),
	newMetric("store_commit_seconds_max", "The longest transaction.", prometheus.GaugeValue, func(s node.Stats) float64 { return s.CommitSecondsMost }),
}

// statsCollector reads the node's numbers when they are asked for.
type statsCollector func() node.Stats

func (c statsCollector) Describe(out chan<- *prometheus.Desc) {
	for _, m := range metrics {
		out <- m.desc
	}
}

func (c statsCollector) Collect(out chan<- prometheus.Metric) {
	stats := c()
	for _, m := range metrics {
		out <- prometheus.MustNewConstMetric(m.desc, m.kind, m.read(stats))
	}
}

// stats are the numbers of the node; zeros while the profile is locked.
func (s *Server) stats() node.Stats {
	if n := s.node.Load(); n != nil {
		return n.Stats()
	}
	return node.Stats{}
}

// handleDiagnostics serves what operators and developers look at.
func (s *Server) handleDiagnostics() {
	registry := prometheus.NewRegistry() // of its own: nothing else registers here
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(statsCollector(s.stats))
	s.calls.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	s.calls.HandleFunc("GET /debug/pprof/", pprof.Index)
	s.calls.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	s.calls.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	s.calls.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	s.calls.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // a client that is gone needs no answer
}
