package main

import (
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// route describes one operation. The hub's TestOpenAPIMatchesTheRoutes compares all of them with what it serves.
type route struct {
	// pattern is the method and the path, and after ? the names of the query parameters.
	pattern string
	// role is the least role that may call it, or "" if it needs no session.
	role    view.Role
	summary string
	// in and out are a value of the JSON body's type, a media type, or nil. out can also be a status without a body.
	in, out any
}

type media string

const (
	html, csv, text media = "text/html", "text/csv", "text/plain"
	binary, form    media = "application/octet-stream", "application/x-www-form-urlencoded"

	upgraded, redirected = 101, 303
	// uploader is the role of the token from /releases/announce.
	uploader view.Role = "uploader"
)

var empty struct{}

// queryParameters describes the query parameters by name.
var queryParameters = map[string]string{
	"q": "A host filter, as for gyrum fleet status.", "from": "The index of the first entry.", "to": "The page to show after sign-in.",
	"link": "The token of a sign-in link.", "code": "The OIDC authorization code.", "state": "The OIDC state.",
	"host": "Only events about this host.", "kind": "Only events of this kind.", "text": "Only events whose text, user or rollout ID contains this.",
	"part": "The index of a 4 MiB part of a file above 8 MiB.", "parts": "The number of uploaded parts; completes the file.",
}

// views are served as HTML, and as JSON with the suffix .json. Those without a path parameter also take .csv.
var views = []route{
	{"GET /infra?q", view.Viewer, "Overview with the pending changes", nil, view.Fleet{}},
	{"GET /infra/changes/{change}", view.Viewer, "One change on all hosts that need it", nil, view.PendingChange{}},
	{"GET /infra/hosts?q", view.Viewer, "Hosts", nil, view.Fleet{}},
	{"GET /infra/hosts/{host}", view.Viewer, "One host with its newest report and history", nil, view.HostPage{}},
	{"GET /infra/reports/{report}/items/{item}", view.Viewer, "One item of a stored report", nil, view.Item{}},
	{"GET /infra/rollouts", view.Viewer, "Rollouts", nil, []view.Rollout{}},
	{"GET /infra/rollouts/{id}", view.Viewer, "One rollout", nil, view.Rollout{}},
	{"GET /infra/events?host&kind&text", view.Viewer, "Recent events", nil, []view.Event{}},
	{"GET /infra/health", view.Viewer, "The hub's health checks", nil, view.HubHealth{}},
}

var routes = []route{
	{"GET /healthz", "", "200 if the hub works, otherwise 503", nil, text},
	{"GET /metrics", view.Viewer, "Prometheus metrics; also accepts the token from metrics.token_file", nil, text},
	{"GET /hub.json", "", "The hub's version and key fingerprint", nil, view.Hub{}},

	{"POST /session", "", "Sign in with an SSH signature", view.SignIn{}, view.SignedIn{}},
	{"POST /infra/links", view.Viewer, "Create a single-use sign-in link", nil, view.Link{}},
	{"GET /signin?to&link", "", "The sign-in page", nil, html},
	{"POST /signin", "", "Sign in with the form fields link and to", form, redirected},
	{"GET /signin/oidc?to", "", "Start an OIDC sign-in", nil, redirected},
	{"GET /signin/back?code&state", "", "The OIDC redirect URI", nil, redirected},
	{"POST /signout", "", "End the session", nil, redirected},

	{"GET /infra/items.json?q", view.Viewer, "The plan item behind each pending change", nil, []drift.Item{}},
	{"GET /infra/tapes.json?q&from", view.Viewer, "The newest tapes of up to 200 hosts", nil, view.Tapes{}},
	{"GET /infra/live", view.Viewer, "A server-sent event whenever the fleet changes", nil, media("text/event-stream")},
	{"POST /infra/check?q", view.Approver, "Ask hosts for a check", nil, empty},
	{"POST /infra/hosts/{host}/check", view.Approver, "Ask one host for a check, and wait until it accepts", nil, empty},
	{"POST /infra/approvals", view.Approver, "Submit a signed approval", approval.Signed{}, approval.Record{}},
	{"POST /infra/rollouts/{id}/stop", view.Approver, "Stop a rollout", nil, approval.Record{}},
	{"POST /infra/hosts/{host}/patch-plan", view.Approver, "Ask a host to refresh its package lists and plan a patch", view.PatchQuery{}, view.PatchPlan{}},
	{"POST /infra/rollouts/{id}/undo/{host}", view.Approver, "Ask a host what undoing a rollout would change", nil, view.UndoPlan{}},
	{"GET /infra/pools/{pool}", view.Approver, "The published and the approved catalog of a pool", nil, view.PoolStates{}},
	{"DELETE /infra/pools/{pool}/invites", view.Admin, "Revoke the invitations of a pool", nil, empty},
	{"GET /infra/recipients.json", view.Viewer, "The public age key of each host, with its proof", nil, map[string]invite.Recipient{}},
	{"POST /infra/invites", view.Admin, "Register an invitation", invite.Entry{}, empty},
	{"GET /infra/asking/{host}", view.Admin, "The key of a host that asks to join", nil, view.Admission{}},
	{"POST /infra/asking/{host}", view.Admin, "Admit a host that asks to join", view.Admission{}, empty},
	{"DELETE /infra/hosts/{host}", view.Admin, "Remove a host and revoke its key", nil, empty},

	{"POST /releases/announce", "", "Exchange a release's signature for an uploader token", release.Bundle{}, view.SignedIn{}},
	{"POST /releases", uploader, "Publish the announced release, or list its missing files",
		release.Bundle{}, view.Published{}},
	{"PUT /files/{digest}?part&parts", uploader, "Upload a file of a release", binary, empty},
	{"POST /policy", view.Viewer, "Read the signing policy; also accepts a signer's signature", release.PolicyQuery{}, release.PolicyStatus{}},
	{"POST /policy/signatures", "", "Add a signature to a policy change", release.SignedPolicy{}, release.SignedPolicy{}},

	{"POST /join", "", "Join with proof of an invitation", invite.Request{}, invite.Reply{}},
	{"POST /ask", "", "Ask to join; the reply has credentials once an admin agrees", invite.Asking{}, invite.Reply{}},
	{"POST /renew", "", "Renew credentials with the host's signature", member.Renewal{}, invite.Reply{}},
	{"GET /files/{digest}?part", "", "Download a file by its SHA-256", nil, binary},
	{"GET /nats.json", "", "The URLs for direct NATS connections", nil, message.Endpoint{}},
	{"GET /nats", "", "NATS over WebSocket; needs a host's NATS credentials", nil, upgraded},
	{"GET /tunnel", "", "A TLS connection to this server over WebSocket", nil, upgraded},

	{"GET /", "", "Redirect to the overview", nil, redirected},
	{"GET /assets/{name}", "", "A static file of the web pages", nil, media("*/*")},
	{"GET /schemas/{name}", "", "A JSON schema", nil, media("application/json")},
}
