--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: bells; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.bells (
    cluster text NOT NULL COLLATE pg_catalog."C",
    rung bigint NOT NULL
);


--
-- Name: budgets; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.budgets (
    budget text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: cases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.cases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    node text NOT NULL COLLATE pg_catalog."C",
    phase text NOT NULL COLLATE pg_catalog."C",
    revision bigint NOT NULL,
    drained_at text COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    seal bytea
);


--
-- Name: comments; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.comments (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    place bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    text text NOT NULL,
    CONSTRAINT comments_kind_check CHECK ((kind = ANY (ARRAY['comment'::text, 'reopen'::text, 'close'::text])))
);


--
-- Name: deliveries; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deliveries (
    cluster text NOT NULL COLLATE pg_catalog."C",
    notice text NOT NULL COLLATE pg_catalog."C",
    channel text NOT NULL COLLATE pg_catalog."C",
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    done boolean NOT NULL
);


--
-- Name: episodes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.episodes (
    cluster text NOT NULL COLLATE pg_catalog."C",
    fingerprint text NOT NULL COLLATE pg_catalog."C",
    starts_at text NOT NULL COLLATE pg_catalog."C",
    ends_at text COLLATE pg_catalog."C",
    received_at text NOT NULL COLLATE pg_catalog."C",
    labels text NOT NULL,
    seal bytea
);


--
-- Name: journal; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.journal (
    cluster text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    hash bytea NOT NULL
);


--
-- Name: leases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    holder text NOT NULL COLLATE pg_catalog."C",
    term bigint NOT NULL,
    until timestamp with time zone NOT NULL,
    CONSTRAINT leases_cluster_check CHECK ((cluster <> ''::text))
);


--
-- Name: measured; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.measured (
    cluster text NOT NULL COLLATE pg_catalog."C",
    task text NOT NULL COLLATE pg_catalog."C",
    ended text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: meta; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.meta (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    value text NOT NULL
);


--
-- Name: notices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.notices (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: places; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.places (
    budget text NOT NULL COLLATE pg_catalog."C",
    cluster text NOT NULL COLLATE pg_catalog."C",
    node text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    since text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: poison; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.poison (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    why text NOT NULL,
    size bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: records; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.records (
    cluster text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    pending bigint NOT NULL,
    doc text NOT NULL,
    seal bytea NOT NULL
);


--
-- Name: requests; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.requests (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    reply text,
    replied_at text COLLATE pg_catalog."C",
    seal bytea
);


--
-- Name: schema; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schema (
    one bigint NOT NULL,
    version bigint NOT NULL,
    oldest_reader bigint NOT NULL
);


--
-- Name: steps; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.steps (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    seal bytea
);


--
-- Name: work_orders; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work_orders (
    cluster text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    CONSTRAINT work_orders_status_check CHECK ((status = ANY (ARRAY['open'::text, 'done'::text, 'cancelled'::text])))
);


--
-- Data for Name: bells; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.bells (cluster, rung) FROM stdin;
\.


--
-- Data for Name: budgets; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.budgets (budget) FROM stdin;
\.


--
-- Data for Name: cases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.cases (cluster, id, node, phase, revision, drained_at, closed_at, doc, seal) FROM stdin;
lab	1	pve1	preparing	3	\N	\N	{"id":1,"node":"pve1","policy":"manual","origin":{"origin":"person","by":"operator","reason":"new firmware","yes":false},"opened_at":"2026-12-25T18:39:15.457Z","faults":[],"phase":{"phase":"preparing","since":"2026-12-25T18:39:15.457Z","approval":{"by":"operator","at":"2026-12-25T18:39:16.154Z","hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"},"shown":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33","room":[]},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{},"work_order":null,"locate":[],"silence":null},"wait":{"wait":"customers-object","node":"pve1","objections":1,"calls":1},"overran":false,"late":false,"heal":false,"took":null,"parts":{"baseline":{"proxmox":{"at":"2026-12-25T18:39:14.237Z","inventory":{"parts":[[{"kind":"memory","slot":"total"},{"model":"","serial":null,"good":null,"text":"65536 MiB","size":68719476736,"osds":[],"path":null}],[{"kind":"cpu","slot":"total"},{"model":"AMD EPYC","serial":null,"good":null,"text":"16 cores","size":16,"osds":[],"path":null}]]}}},"accepted":[],"given_up":{},"replaced":[],"osds":[],"osds_given_up":null,"told":false},"schedule":{"date":{"begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z"},"known_faults":[],"approved":{"approval":{"by":"operator","at":"2026-12-25T18:39:16.154Z","hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"},"harm":{"102":"restart","103":"restart","104":"restart","105":"restart","106":"restart"},"warnings":["container-restarts","no-spare-quorum"]},"waived_at":null,"waived_guests":[],"emergency":false,"begun_at":null,"harm_begun":{}},"revision":3}	\\xc3870a8f73929f2d66a7f3bde1a8e187a3d36d4d903d53767dd5112c8a699238
\.


--
-- Data for Name: comments; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.comments (cluster, key, number, place, at, kind, text) FROM stdin;
\.


--
-- Data for Name: deliveries; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deliveries (cluster, notice, channel, tries, at, outcome, done) FROM stdin;
lab	case-1/approve-6d6aa9973fe5	oncall	1	2026-12-25T18:39:15.529000000Z	{"outcome":"done","ticket":null}	t
lab	case-1/planned-1811183953/later-499506	oncall	1	2026-12-25T18:39:20.867000000Z	{"outcome":"done","ticket":null}	t
lab	red-cards/2026-12-25T18:39:13.138Z	oncall	1	2026-12-25T18:39:15.417000000Z	{"outcome":"done","ticket":null}	t
lab	status-page/2724eebf6cff/late/1798223976	oncall	1	2026-12-25T18:39:36.809000000Z	{"outcome":"done","ticket":null}	t
lab	status-page/2724eebf6cff/near/1798223976	oncall	1	2026-12-25T18:39:31.818000000Z	{"outcome":"done","ticket":null}	t
\.


--
-- Data for Name: episodes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.episodes (cluster, fingerprint, starts_at, ends_at, received_at, labels, seal) FROM stdin;
\.


--
-- Data for Name: journal; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.journal (cluster, seq, case_id, at, doc, hash) FROM stdin;
lab	1	\N	2026-12-25T18:39:13.138000000Z	{"at":"2026-12-25T18:39:13.138Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"no way back: no backup or replica is known that survives"}}	\\x560e5458d0eac921fe850c3d097defe04b2c5c0cafaa6f8543b46a33f1100869
lab	2	\N	2026-12-25T18:39:13.138000000Z	{"at":"2026-12-25T18:39:13.138Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"it has no backup"}}	\\xe7294264ffbbec56dc20cb269c8c648115b7577c2a008a83180a87236d68f768
lab	3	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"person-opened","node":"pve1","by":"operator","reason":"new firmware"}}	\\x2bbca74adc49dd803e34fdb9e9a5ad2d54bab96a449e4fcb87adf532923aa172
lab	4	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"scheduled","by":"operator","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","reason":""}}	\\x2a646ccfef430785bc3e73a2c6b9e1eb8e5ab24ce8a17e84f5f6bf67cd7da8f2
lab	5	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"planned","moves":6,"ha":0,"stays":0,"stops":0,"hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"}}	\\x60c1734819f1be43fd6248e119241c7473b214a32132b1b63da7650462e8f9ae
lab	6	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"no-spare-quorum","votes_left":2,"votes_total":4}}}	\\x47b637799755ad131ed7edbbe27752147bc68d25268df7eb330cf368cb41798d
lab	7	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"container-restarts","guest":102}}}	\\xac9775247776e8f799087fc4ab639b6a43d1337f0eb03a5c9953c9d59e9f6286
lab	8	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"container-restarts","guest":103}}}	\\x3416600f97b0f62cf3dea11875d6ea469b76e061a1ea962eb4765926889abb2d
lab	9	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"container-restarts","guest":104}}}	\\x37de5926c03cd9f59538b0dc94337b1304c92f95fde195324de969f2d0e08ebd
lab	10	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"container-restarts","guest":105}}}	\\x40a444ae2bf819038e1f335d19be562ec6618bd5edfbe35afcdc2c1fe3f88933
lab	11	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"warned","wait":{"wait":"container-restarts","guest":106}}}	\\xda1c68fb0b90dbe10b0cb861d2d4162f051016da777853546bdacb218a654f29
lab	12	1	2026-12-25T18:39:15.457000000Z	{"at":"2026-12-25T18:39:15.457Z","case":1,"what":{"noted":"waits","wait":{"wait":"approval","hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"}}}	\\xc3744999e8d3d0b166f546c5e80ed0276f846488dec368094b64e87eabd6f58d
lab	13	1	2026-12-25T18:39:16.693000000Z	{"at":"2026-12-25T18:39:16.693Z","case":1,"what":{"noted":"approved","by":"operator","hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"}}	\\x74371120ca0115bbc80c710bbd6243e58c7169d074b6a299c0fa76cab5f3341c
lab	14	1	2026-12-25T18:39:16.693000000Z	{"at":"2026-12-25T18:39:16.693Z","case":1,"what":{"noted":"waits","wait":{"wait":"scheduled","begins":"2027-05-24T18:39:13Z"}}}	\\x5dc96bf0d8d9c8c69a2d32846eb3bbb82764cb3719a7aa3fae2607e69cf9c3de
lab	15	1	2026-12-25T18:39:16.693000000Z	{"at":"2026-12-25T18:39:16.693Z","case":1,"what":{"noted":"letters-written","occasion":"announced","customers":5}}	\\xa1c94b64ab53749230a9c7889945a3c5cc28319b34b7072733cfd04883d8f1b3
lab	16	1	2026-12-25T18:39:20.826000000Z	{"at":"2026-12-25T18:39:20.826Z","case":1,"what":{"noted":"waits","wait":{"wait":"customers-object","node":"pve1","objections":1,"calls":1}}}	\\x0b1cdf4c8a67f6045cac9f96b6f6661406e81b0fbb17da9394f2738c53bb7e30
\.


--
-- Data for Name: leases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leases (cluster, holder, term, until) FROM stdin;
lab	moved in	1	2026-12-25 18:55:12.69722+00
\.


--
-- Data for Name: measured; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.measured (cluster, task, ended, doc) FROM stdin;
\.


--
-- Data for Name: meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.meta (cluster, key, value) FROM stdin;
lab	journal_head	{"seq":16,"hash":"0b1cdf4c8a67f6045cac9f96b6f6661406e81b0fbb17da9394f2738c53bb7e30"}
lab	kept_asked_at	2026-12-25T18:39:06.633000000Z
lab	next_case	2
lab	pruned_at	2026-12-25T18:39:06.633000000Z
lab	seal	0ab40c7c4f1003cf5e146a02a212be6d15c80c1e6f86161785243eb39664ca33
\.


--
-- Data for Name: notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notices (cluster, id, seq, case_id, at, doc) FROM stdin;
lab	red-cards/2026-12-25T18:39:13.138Z	1	\N	2026-12-25T18:39:13.138000000Z	{"id":"red-cards/2026-12-25T18:39:13.138Z","at":"2026-12-25T18:39:13.138Z","urgency":"page","title":"1 new red card; the worst: no way back: no backup or replica is known that survives","body":"1 new red card; the worst: no way back: no backup or replica is known that survives\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows all cards.\\n- Guest 204: no way back: no backup or replica is known that survives. Give it shared disks, a replica, or a backup elsewhere with room to restore it.\\n- Guest 204: it has no backup. Back it up to a storage outside its node and its own storage.\\n","node":null,"case":null,"to":["oncall"]}
lab	case-1/approve-6d6aa9973fe5	2	1	2026-12-25T18:39:15.457000000Z	{"id":"case-1/approve-6d6aa9973fe5","at":"2026-12-25T18:39:15.457Z","urgency":"tell","title":"pve1 wants to leave: approve plan 6d6aa9973fe5?","body":"pve1 wants to leave: approve plan 6d6aa9973fe5?\\n\\nWhat pitlane does: waits; nothing is touched until a person agrees.\\n\\nWhat to do: read it with pitlane show 1, then pitlane approve 1 --plan 6d6aa9973fe5\\n","node":"pve1","case":1,"to":["oncall"]}
lab	case-1/planned-1811183953/later-499506	3	1	2026-12-25T18:39:20.826000000Z	{"id":"case-1/planned-1811183953/later-499506","at":"2026-12-25T18:39:20.826Z","urgency":"tell","title":"pve1, planned work: a customer asks for another time","body":"pve1, planned work: a customer asks for another time\\n\\nWhat pitlane does: does not begin while this is so.\\n\\nWhat to do: pitlane customers calls 1 lists them; write down what they say\\n","node":"pve1","case":1,"to":["oncall"]}
lab	status-page/2724eebf6cff/near/1798223976	4	\N	2026-12-25T18:39:31.780000000Z	{"id":"status-page/2724eebf6cff/near/1798223976","at":"2026-12-25T18:39:31.78Z","urgency":"page","title":"Status page: the update on \\"Incident: Network\\" is due by 19:39 CET","body":"Status page: the update on \\"Incident: Network\\" is due by 19:39 CET\\n\\nWhat to do: post an update, even without news: `pitlane post --incident 2724eebf6cff --say no-news`. The shift lead is Kim.\\n","node":null,"case":null,"to":["oncall"]}
lab	status-page/2724eebf6cff/late/1798223976	5	\N	2026-12-25T18:39:36.798000000Z	{"id":"status-page/2724eebf6cff/late/1798223976","at":"2026-12-25T18:39:36.798Z","urgency":"page","title":"Status page: the update on \\"Incident: Network\\" is late since 19:39 CET","body":"Status page: the update on \\"Incident: Network\\" is late since 19:39 CET\\n\\nWhat to do: post an update, even without news: `pitlane post --incident 2724eebf6cff --say no-news`. The shift lead is Kim.\\n","node":null,"case":null,"to":["oncall"]}
lab	status-page/2724eebf6cff/late/1798223976/over	6	\N	2026-12-25T18:39:47.555000000Z	{"id":"status-page/2724eebf6cff/late/1798223976/over","at":"2026-12-25T18:39:47.555Z","urgency":"tell","title":"Over: Status page: the update on \\"Incident: Network\\" is late since 19:39 CET","body":"Over: Status page: the update on \\"Incident: Network\\" is late since 19:39 CET\\n\\nWhat to do: nothing\\n","node":null,"case":null,"to":[],"ends":["status-page/2724eebf6cff/late/1798223976"]}
lab	status-page/2724eebf6cff/near/1798223976/over	7	\N	2026-12-25T18:39:47.555000000Z	{"id":"status-page/2724eebf6cff/near/1798223976/over","at":"2026-12-25T18:39:47.555Z","urgency":"tell","title":"Over: Status page: the update on \\"Incident: Network\\" is due by 19:39 CET","body":"Over: Status page: the update on \\"Incident: Network\\" is due by 19:39 CET\\n\\nWhat to do: nothing\\n","node":null,"case":null,"to":[],"ends":["status-page/2724eebf6cff/near/1798223976"]}
\.


--
-- Data for Name: places; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.places (budget, cluster, node, case_id, since) FROM stdin;
\.


--
-- Data for Name: poison; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.poison (cluster, id, at, why, size, body) FROM stdin;
\.


--
-- Data for Name: records; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.records (cluster, kind, key, case_id, pending, doc, seal) FROM stdin;
lab	card-counts	card-counts	\N	0	{"read_at":"2026-12-25T18:39:13.138Z","cards":{"red":1,"green":11}}	\\x27a86f28f32d83304d351a5b80e0101735ca824248cd0116b9b9a389241e2ee3
lab	cluster-setup	cluster-setup	\N	0	{"read_at":"2026-12-25T18:39:13.138Z","setups_read_at":"2026-12-25T18:39:13.138Z","nodes":{"pve1":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve2":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve3":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve4":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}}},"bridges":{"pve1":["vmbr0"],"pve2":["vmbr0"],"pve3":["vmbr0"],"pve4":["vmbr0"]},"stores":{"pbs":{"kind":"pbs","shared":true,"nodes":[],"server":"192.0.2.50","base":"the server 192.0.2.50","backups":{"known":{"value":[],"at":"2026-12-25T18:39:13.242Z"}},"content":["backup"],"pool":null,"key":null},"shared":{"kind":"rbd","shared":true,"nodes":[],"server":null,"base":"this cluster's Ceph","backups":"not-asked","content":["images","rootdir"],"pool":null,"key":null},"tank":{"kind":"zfspool","shared":false,"nodes":[],"server":null,"base":null,"backups":"not-asked","content":["images","rootdir"],"pool":"tank","key":null}},"jobs":[{"id":"nightly","enabled":true,"storage":"pbs","node":null,"guests":{"all-but":[]}}],"privileges":{"granted":{"/":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/access":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/mapping":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/nodes":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/pool":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/sdn":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/storage":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/vms":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"]}},"reminded_at":"2026-12-25T18:39:13.138Z","pages":true}	\\x4e131f9ebe1e94745cd4d111d67dd8e491b40ba5fa04badffc460734ab264059
lab	will	101	\N	0	{"guest":101,"name":"shop","kind":"qemu","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"scsi0","volume":"shared:vm-101-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":101,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/101/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xe751351fd61aa07e84f6edf0d26b5eb5199b4e66fe958ca963a3267db84ab0a1
lab	will	102	\N	0	{"guest":102,"name":"proxy","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-102-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":102,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/102/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x8db759887863d85f42accfe70a8d5dcf15f190ce376f1980568ed066ea77f75e
lab	will	103	\N	0	{"guest":103,"name":"wiki","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-103-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":103,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/103/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x61cbb7df3b06bcaa72595d0f970d25f7da3d391125f1ab9f1b831e45c9849427
lab	will	104	\N	0	{"guest":104,"name":"tickets","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-104-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":104,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/104/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xbb4592798442d8486da5b93269dea96b4072b7241d7259690a236a9910fba0dd
lab	will	105	\N	0	{"guest":105,"name":"blog","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"dental","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-105-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":105,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/105/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xb7f172a5f68680ceafedfbf37ff38c13aaa72252e423549a934b19800bb80eab
lab	will	106	\N	0	{"guest":106,"name":"forum","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-106-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":106,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/106/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x9ca22649d6e24600bc539b5730e377d016d0c386c0e5a1bcd6e8ce853620da68
lab	will	201	\N	0	{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xa2131a256d9cdd488a9688fb8240af4f1253a266a505679258539cd823e3df36
lab	will	202	\N	0	{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x94a2853ecb47f7411af6b7831f3752e196a5979600456647dcfe08c403d14e8f
lab	will	203	\N	0	{"guest":203,"name":"crm","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x15f868ab3271332d153c3e1c06eef75ad8b37f56121b2b5330d714bccdc93c9f
lab	answer-link	eff0aa3af8a409ad6eedfde1afb8b15812aebd1077664be847d336a210b88c00	\N	0	{"sha256":"eff0aa3af8a409ad6eedfde1afb8b15812aebd1077664be847d336a210b88c00","customer":"dental","case":null}	\\xacfb462e69ac7032e0d97f7554161f68b854da7a7e0d6db88a2463f50da36e61
lab	answer-link	ab4b67c9c7993965c821c1c10e9741e7763ad1967f7178c6530b9eeb51246982	1	0	{"sha256":"ab4b67c9c7993965c821c1c10e9741e7763ad1967f7178c6530b9eeb51246982","customer":"energy","case":1}	\\xc09aa708b7361eff2db7efaf2b19397ada9c9f6c26b81c6419c528d27c2d1d4d
lab	will	204	\N	0	{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-25T18:39:13.138Z"}	\\x73b0a5c78b444e576f7414d45760761b1c4e4eb25b29c50ca2588fb69b414e8d
lab	will	301	\N	0	{"guest":301,"name":"dns","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"disks":[{"key":"scsi0","volume":"shared:vm-301-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":301,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/301/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xd551eb224ef5e5dac784519a918f0f09679ddb1d42bb0e4974012d4628d515f7
lab	will	401	\N	0	{"guest":401,"name":"build","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"disks":[{"key":"scsi0","volume":"shared:vm-401-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":401,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/401/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xdc2e5006517aed1b2074d9b92e5da32f6818bd0d3a19a25d88b4e70499cad52c
lab	maintenance	1	1	1	{"case":1,"earlier":[],"latest":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false}}	\\x2f7453f849fc6be8c81f21498669f350572fcfd029d8ca7e005d028bd9412369
lab	letter	acme/1/00000	1	0	{"customer":"acme","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:16.693Z","occasion":"announced","update":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false},"guests":{"101":{"name":"shop","harm":"nothing","off_for":null},"102":{"name":"proxy","harm":"restart","off_for":"1m10s"}},"silence":"ask","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@acme.example"},"first_at":"2026-12-25T18:39:16.877Z","last_at":"2026-12-25T18:39:16.877Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xcf154578392e587d6a5c0eb5d0bd4c1315b72536432233f1f02c416d5552822c
lab	letter	bakery/1/00000	1	0	{"customer":"bakery","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:16.693Z","occasion":"announced","update":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false},"guests":{"103":{"name":"wiki","harm":"restart","off_for":"1m10s"}},"silence":"ask","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"post@bakery.example"},"first_at":"2026-12-25T18:39:17.002Z","last_at":"2026-12-25T18:39:17.002Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xcd14c3c40a181a5a68ac2bec21ae15b1b9335d304d80b7bd04b806172c589684
lab	letter	cafe/1/00000	1	0	{"customer":"cafe","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:16.693Z","occasion":"announced","update":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false},"guests":{"104":{"name":"tickets","harm":"restart","off_for":"1m10s"}},"silence":"ask","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-25T18:39:17.122Z","last_at":"2026-12-25T18:39:17.122Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xf63849c87d0f78c547d66029a2c51a9dd2d3a928b8e85dd13ef8e374c6514595
lab	letter	dental/1/00000	1	1	{"customer":"dental","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:16.693Z","occasion":"announced","update":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false},"guests":{"105":{"name":"blog","harm":"restart","off_for":"1m10s"}},"silence":"ask","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"gone@dental.example"},"first_at":"2026-12-25T18:39:17.146Z","last_at":"2026-12-25T18:39:17.146Z","count":1,"outcome":{"bounced":"gone@dental.example: permanent error (550): 5.1.1 no such user"}}],"exhausted":true,"ended":false}}	\\xff868284f451535670fb7b451bed11b76d561d5a270f47387202427d775f629a
lab	letter	energy/1/00000	1	0	{"customer":"energy","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:16.693Z","occasion":"announced","update":{"at":"2026-12-25T18:39:16.693Z","change":"stage","stage":"announced","begins":"2027-05-24T18:39:13Z","ends":"2027-05-24T20:39:13Z","eta":"on-time","harm":"restart","emergency":false},"guests":{"106":{"name":"forum","harm":"restart","off_for":"1m10s"}},"silence":"ask","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@energy.example"},"first_at":"2026-12-25T18:39:17.221Z","last_at":"2026-12-25T18:39:17.221Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x88b03456a37172d86710e5afdf56a790cbfd8e9b081ae916bcd28599d24a622f
lab	answer-link	95afe92848e063a2f7bc1ef36ca35dd0375553ef0dda53d6bd1df6db7efaed5d	1	0	{"sha256":"95afe92848e063a2f7bc1ef36ca35dd0375553ef0dda53d6bd1df6db7efaed5d","customer":"acme","case":1}	\\xba8f5c4aae5a101f759bb9be560f98e702806d1b632d5373543d191c739aaeb5
lab	answer-link	9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b	\N	0	{"sha256":"9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b","customer":"acme","case":null}	\\xe8cbf1f7088ec9dce1013107dbf98928d396db55a289191d6cf6ef7f992d2bf2
lab	answer-link	8c6b3c37a32f37e0f91ce3eb8e9ff41fb225333fba0579f5a749e70ed34e6cd2	1	0	{"sha256":"8c6b3c37a32f37e0f91ce3eb8e9ff41fb225333fba0579f5a749e70ed34e6cd2","customer":"bakery","case":1}	\\xb789b2c91af1a2335eb375dca3f93f45f32b8309a7975bf3d3afffaa97e89178
lab	answer-link	97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc	\N	0	{"sha256":"97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc","customer":"bakery","case":null}	\\xd44840398d1f20ce7b8499b4bbb28bc41f42addc6a9064f4ef7837932979555d
lab	answer-link	bf60736bafe92d3990f5fe7e35d3ee2c8ff04a044db782700d159730cb62899a	1	0	{"sha256":"bf60736bafe92d3990f5fe7e35d3ee2c8ff04a044db782700d159730cb62899a","customer":"cafe","case":1}	\\xc6d6d5c89aba17db405db4ab1ca3c70ef42e6ba139e42c571ce76087e48b72a8
lab	answer-link	ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99	\N	0	{"sha256":"ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99","customer":"cafe","case":null}	\\xf2e8b7352de6bfa6224c9cef15321ff2b8c0f7d724cba32471902c7dd868f4c7
lab	answer-link	10081640966b26d56bba25e7561f546a4cdaf0847e25b4136fb681a37f50bc9d	1	0	{"sha256":"10081640966b26d56bba25e7561f546a4cdaf0847e25b4136fb681a37f50bc9d","customer":"dental","case":1}	\\xf352cdb4011f4ba275987bd732e7a4b3307eda48eaac3ca3e9d2f0f75fdd63db
lab	answer-link	f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2	\N	0	{"sha256":"f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2","customer":"energy","case":null}	\\xe32833f5b9e54e3859cd0d62c5b71ddd79c4006be2e06e505a2bc3d0056da1a8
lab	link-opened	acme/1/00000	1	0	{"customer":"acme","case":1,"question":0,"at":"2026-12-25T18:39:20.372Z"}	\\xc814656c3f09b8a2b787d531ad49e24a86b029ee0e8f1bc9b208c2df589bda1d
lab	answers	acme/1/	1	0	{"customer":"acme","case":1,"all":[{"at":"2026-12-25T18:39:20.453Z","question":0,"begins":"2027-05-24T18:39:13Z","choice":"read","text":"fine with us","by":null}]}	\\x801a117429935ea921004ed7385d94064d36d96206f8a9169052a2847ba71181
lab	link-opened	bakery/1/00000	1	0	{"customer":"bakery","case":1,"question":0,"at":"2026-12-25T18:39:20.548Z"}	\\x9541ecb86f8a7439d975fc2f00b52a5ad648f9d1078fb8daf171f071bca6ae74
lab	answers	bakery/1/	1	0	{"customer":"bakery","case":1,"all":[{"at":"2026-12-25T18:39:20.565Z","question":0,"begins":"2027-05-24T18:39:13Z","choice":"later","text":"bitte nicht vor Ostern","by":null}]}	\\x7ec00ec74bbcb6ef222311c66a63ad86a7ac93e0d1c5131ee40c92f2ded0fcbc
lab	answers	cafe/1/	1	0	{"customer":"cafe","case":1,"all":[{"at":"2026-12-25T18:39:20.668Z","question":0,"begins":"2027-05-24T18:39:13Z","choice":"call","text":"rang the office","by":"operator"}]}	\\x188eba4ef053ba52ee09e847154a55ccea8884afbccddcc48fcdb988e07ebe6a
lab	status-shift	835328feec85	\N	0	{"id":"835328feec85","at":"2026-12-25T18:39:21.373Z","lead":"Kim","note":"The generator has fuel until 06:00.","by":"operator"}	\\xafc3c3a72edbfae0aa664ee4f3a69f460956c2e8f0266786bbeec3643ebbf1eb
lab	status-post	2724eebf6cff	\N	0	{"id":"2724eebf6cff","incident":"2724eebf6cff","at":"2026-12-25T18:39:21.714Z","order":"2026-12-25T18:39:21.714Z","title":null,"progress":"investigating","impact":"partial","services":["Network"],"say":"known","text":"","ends":null,"next":"2026-12-25T18:39:36.714Z","lead":"Kim","corrects":null,"by":"operator"}	\\xc4cb70b325622882371918fbfc1a2794a9ff4ce13ff5b9de4b86b4acf12c00e4
lab	status-post	91d774ef3438	\N	0	{"id":"91d774ef3438","incident":"2724eebf6cff","at":"2026-12-25T18:39:47.425Z","order":"2026-12-25T18:39:47.425Z","title":null,"progress":"identified","impact":"partial","services":["Network"],"say":"found","text":"A switch has failed. We are replacing it.","ends":"2026-12-25T20:39:47.425Z","next":"2026-12-25T19:39:47.425Z","lead":"Kim","corrects":null,"by":"operator"}	\\x4ee86c8980c06f816b3cdf2fcf7192e41c192663865939cb68568352ac04347b
\.


--
-- Data for Name: requests; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.requests (cluster, id, at, doc, reply, replied_at, seal) FROM stdin;
lab	9139461c4176d2cbc5c49a6940e34dca	2026-12-25T18:39:14.149000000Z	{"id":"9139461c4176d2cbc5c49a6940e34dca","by":"operator","at":"2026-12-25T18:39:14.149Z","ask":{"ask":"schedule","node":"pve1","reason":"new firmware","yes":false,"at":"2027-05-24T18:39:13Z","lasts":"2h"}}	{"reply":"accepted","case":1}	2026-12-25T18:39:15.457000000Z	\N
lab	3689cae6cdcfb419a0834d6dc9207bc1	2026-12-25T18:39:16.154000000Z	{"id":"3689cae6cdcfb419a0834d6dc9207bc1","by":"operator","at":"2026-12-25T18:39:16.154Z","ask":{"ask":"approve","case":1,"hash":"6d6aa9973fe5aa003e47c75ddd95e4d7a0d66e652abbc1e33c69ac21b5d48c33"}}	{"reply":"accepted","case":1}	2026-12-25T18:39:16.693000000Z	\N
\.


--
-- Data for Name: schema; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schema (one, version, oldest_reader) FROM stdin;
1	2	1
\.


--
-- Data for Name: steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.steps (cluster, id, case_id, tries, at, outcome, seal) FROM stdin;
\.


--
-- Data for Name: work_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work_orders (cluster, number, key, case_id, at, status, closed_at, doc) FROM stdin;
\.


--
-- Name: bells bells_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.bells
    ADD CONSTRAINT bells_pkey PRIMARY KEY (cluster);


--
-- Name: budgets budgets_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.budgets
    ADD CONSTRAINT budgets_pkey PRIMARY KEY (budget);


--
-- Name: cases cases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.cases
    ADD CONSTRAINT cases_pkey PRIMARY KEY (cluster, id);


--
-- Name: comments comments_cluster_number_place_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_place_key UNIQUE (cluster, number, place);


--
-- Name: comments comments_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_pkey PRIMARY KEY (cluster, key);


--
-- Name: deliveries deliveries_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (cluster, notice, channel);


--
-- Name: episodes episodes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.episodes
    ADD CONSTRAINT episodes_pkey PRIMARY KEY (cluster, fingerprint, starts_at);


--
-- Name: journal journal_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (cluster, seq);


--
-- Name: leases leases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (cluster);


--
-- Name: measured measured_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.measured
    ADD CONSTRAINT measured_pkey PRIMARY KEY (cluster, task);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (cluster, key);


--
-- Name: notices notices_cluster_seq_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_cluster_seq_key UNIQUE (cluster, seq);


--
-- Name: notices notices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_pkey PRIMARY KEY (cluster, id);


--
-- Name: places places_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.places
    ADD CONSTRAINT places_pkey PRIMARY KEY (budget, cluster, node);


--
-- Name: poison poison_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.poison
    ADD CONSTRAINT poison_pkey PRIMARY KEY (cluster, id);


--
-- Name: records records_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.records
    ADD CONSTRAINT records_pkey PRIMARY KEY (cluster, kind, key);


--
-- Name: requests requests_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (cluster, id);


--
-- Name: schema schema_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schema
    ADD CONSTRAINT schema_pkey PRIMARY KEY (one);


--
-- Name: steps steps_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_pkey PRIMARY KEY (cluster, id);


--
-- Name: work_orders work_orders_cluster_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_cluster_key_key UNIQUE (cluster, key);


--
-- Name: work_orders work_orders_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_pkey PRIMARY KEY (cluster, number);


--
-- Name: cases_by_closing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX cases_by_closing ON public.cases USING btree (cluster, closed_at);


--
-- Name: deliveries_owed; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX deliveries_owed ON public.deliveries USING btree (cluster, done, notice);


--
-- Name: episodes_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX episodes_by_end ON public.episodes USING btree (cluster, ends_at);


--
-- Name: journal_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX journal_by_case ON public.journal USING btree (cluster, case_id, seq);


--
-- Name: measured_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX measured_by_end ON public.measured USING btree (cluster, ended);


--
-- Name: notices_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_case ON public.notices USING btree (cluster, case_id);


--
-- Name: notices_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_time ON public.notices USING btree (cluster, at);


--
-- Name: records_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_by_case ON public.records USING btree (cluster, case_id, kind, key);


--
-- Name: records_pending; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_pending ON public.records USING btree (cluster, kind, pending, key);


--
-- Name: requests_by_answer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX requests_by_answer ON public.requests USING btree (cluster, replied_at);


--
-- Name: steps_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX steps_by_case ON public.steps USING btree (cluster, case_id);


--
-- Name: work_orders_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX work_orders_by_case ON public.work_orders USING btree (cluster, case_id, number);


--
-- Name: comments comments_cluster_number_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_fkey FOREIGN KEY (cluster, number) REFERENCES public.work_orders(cluster, number);


--
-- Name: deliveries deliveries_cluster_notice_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_cluster_notice_fkey FOREIGN KEY (cluster, notice) REFERENCES public.notices(cluster, id);


--
-- Name: steps steps_cluster_case_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_cluster_case_id_fkey FOREIGN KEY (cluster, case_id) REFERENCES public.cases(cluster, id);


--
-- PostgreSQL database dump complete
--


