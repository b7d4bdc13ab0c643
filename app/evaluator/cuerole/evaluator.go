package cuerole

import "gyrum.ai/engine/catalog/evaluate"

// Direct evaluates roles in this process, without limits. It is for tools that check catalogs of trusted authors.
type Direct struct{}

// Identity implements evaluate.Evaluator.
func (Direct) Identity() string { return "" }

// Evaluate implements evaluate.Evaluator.
func (Direct) Evaluate(hosts []evaluate.Host) [][]evaluate.Result {
	q := evaluate.Request{Files: map[string]string{}}
	for _, h := range hosts {
		for _, t := range h.Tasks {
			for name, text := range t.Source.Files {
				q.Files[name] = text
			}
			t.Role = t.Source.Role
			q.Tasks = append(q.Tasks, t)
		}
	}
	var results []evaluate.Result
	Evaluate(q, func(r evaluate.Result) { results = append(results, r) })
	out := make([][]evaluate.Result, len(hosts))
	for i, h := range hosts {
		out[i], results = results[:len(h.Tasks)], results[len(h.Tasks):]
	}
	return out
}
