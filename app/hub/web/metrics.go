package web

import (
	"context"
	"crypto/subtle"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// scrapeTimeout is below Prometheus's default of 10 seconds, so that a storage outage shows as a failed check.
const scrapeTimeout = 8 * time.Second

// healthz answers load balancers. Anybody may ask, so it causes no work and names no cause.
func (s *Server) healthz(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if !s.Serving() {
		http.Error(w, "unavailable", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

// metrics serves a snapshot for Prometheus. The token works without the store.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	hasToken := s.MetricsToken != "" && subtle.ConstantTimeCompare([]byte(wordOf(r)), []byte(s.MetricsToken)) == 1
	if !s.PublicMetrics && !hasToken && !s.session(r).May(view.Viewer) {
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, "send the bearer token from metrics.token_file, or sign in", http.StatusUnauthorized)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), scrapeTimeout)
	defer cancel()
	m := snapshot{prometheus.NewRegistry()}
	m.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	m.gauge("build_info", "The version of the hub.", "version")(s.Version).Set(1)
	if s.Current(ctx) == nil { // old figures would look like good news
		s.measureFleet(m)
	}
	check := m.gauge("check_ok", "Whether a check of the Health page passes.", "check")
	for _, c := range append(s.Health(ctx), s.Warnings(ctx)...) {
		if g := check(strings.ToLower(strings.ReplaceAll(c.Name, " ", "_"))); c.Good {
			g.Set(1)
		}
	}
	w.Header().Set("Cache-Control", "no-store")
	promhttp.HandlerFor(m, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

type snapshot struct{ *prometheus.Registry }

// gauge registers a gauge and returns the function that selects a series by its label values. A new series is 0.
func (m snapshot) gauge(name, help string, labels ...string) func(...string) prometheus.Gauge {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Namespace: "gyrum_hub", Name: name, Help: help}, labels)
	m.MustRegister(g)
	return g.WithLabelValues
}

func (s *Server) measureFleet(m snapshot) {
	v := s.Fleet.View(filter.Filter{}, time.Now())
	hosts := m.gauge("hosts", "Hosts by state.", "state")
	for _, state := range filter.States() {
		hosts(string(state)).Set(float64(v.States[state]))
	}
	problem := m.gauge("host_problem", "1 for each host that is silent, has an error or is degraded.", "host", "problem")
	for _, h := range v.Hosts {
		if h.State == filter.Silent || h.State == filter.Error {
			problem(h.Name, string(h.State)).Set(1)
		}
		if h.Health == view.Degraded {
			problem(h.Name, view.Degraded).Set(1)
		}
	}
	measureUpdates(m, v)
	rollouts := m.gauge("rollouts", "Rollouts that are waiting, running, or failed and unresolved.", "state")
	waiting, running, failed := rollouts("waiting"), rollouts("running"), rollouts("failed")
	for _, r := range s.currentRollouts(v, nil) {
		switch {
		case r.Record.State == approval.Waiting:
			waiting.Inc()
		case r.Record.State == approval.Running:
			running.Inc()
		case r.Failed():
			failed.Inc()
		}
	}
}
