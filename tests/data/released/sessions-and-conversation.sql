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
lab	1	pve4	handed-over	12	2026-12-27T04:39:03.480000000Z	\N	{"id":1,"node":"pve4","policy":"manual","origin":{"origin":"person","by":"operator","reason":"replace power supply PS2","yes":true},"opened_at":"2026-12-27T04:39:01.437Z","faults":[],"phase":{"phase":"handed-over","since":"2026-12-27T04:39:20.062Z","handover":{"came":"drained","proof":{"first":{"at":"2026-12-27T04:39:06.597Z","members":["pve1","pve2"]},"second":{"at":"2026-12-27T04:39:20.062Z","members":["pve1","pve2"]}}},"claim":null,"cancelled":null},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{"401":{"name":"build","kind":"qemu","home":"pve4","was":"running","ha":false,"native":false,"at":{"is":"away","node":"pve3"}}},"work_order":{"since":"2026-12-27T04:39:20.062Z","round":1,"ticket":"WO-1","why":"","warning":null,"warned":0,"names":[]},"locate":[],"silence":null},"wait":{"wait":"problem-reported","number":5,"problem":"cannot-finish","text":"The spare part does not fit either"},"overran":false,"late":false,"heal":false,"took":{"since":"2026-12-27T04:39:03.48Z","until":"2026-12-27T04:39:06.597Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":16},"parts":{"baseline":{"proxmox":{"at":"2026-12-27T04:39:01.336Z","inventory":{"parts":[[{"kind":"disk","slot":"S-pve4-sda"},{"model":"SSD 960","serial":"S-pve4-sda","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sda"}],[{"kind":"disk","slot":"S-pve4-sdb"},{"model":"SSD 960","serial":"S-pve4-sdb","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sdb"}],[{"kind":"memory","slot":"total"},{"model":"","serial":null,"good":null,"text":"65536 MiB","size":68719476736,"osds":[],"path":null}],[{"kind":"cpu","slot":"total"},{"model":"AMD EPYC","serial":null,"good":null,"text":"16 cores","size":16,"osds":[],"path":null}]]}},"bmc":{"at":"2026-12-27T04:39:01.336Z","inventory":{"parts":[[{"kind":"memory","slot":"DIMM A1"},{"model":"","serial":"M-pve4","good":true,"text":"OK","size":68719476736,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS1"},{"model":"","serial":"P1-pve4","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS2"},{"model":"","serial":"P2-pve4","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan1"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan2"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan3"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"sensor","slot":"Inlet Temp"},{"model":"","serial":null,"good":true,"text":"OK, 22","size":null,"osds":[],"path":null}],[{"kind":"board","slot":"1"},{"model":"","serial":null,"good":null,"text":"health not told","size":null,"osds":[],"path":null}]],"system_serials":["5N81-4D4W"]}}},"accepted":[],"given_up":{},"replaced":[],"osds":[],"storages":["pbs","shared","tank"],"osds_given_up":null,"told":true},"schedule":{"date":null,"known_faults":[],"approved":null,"waived_at":null,"waived_guests":[],"emergency":false,"begun_at":"2026-12-27T04:39:03.48Z","harm_begun":{}},"conversation":{"newest":5,"reports":[{"number":5,"report":"cannot-finish","excerpt":"The spare part does not fit either"}],"question":null,"stopped_by":"operator","read_by_technician":2,"read_by_operator":3,"link":{"renewals":1,"since":"2026-12-27T04:39:24.102Z"},"last_call":null},"revision":12}	\\xcbfd0e144eb2fe228565ec8faec0a812f30c64ee92bc7297824bea421e08b001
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
lab	case-1/drain-begins	oncall	1	2026-12-27T04:39:03.490000000Z	{"outcome":"done","ticket":null}	t
lab	case-1/handed-over	oncall	1	2026-12-27T04:39:20.073000000Z	{"outcome":"done","ticket":null}	t
lab	case-1/message-1	oncall	1	2026-12-27T04:39:22.396000000Z	{"outcome":"done","ticket":null}	t
lab	case-1/message-3	oncall	1	2026-12-27T04:39:23.051000000Z	{"outcome":"done","ticket":null}	t
lab	case-1/message-5	oncall	1	2026-12-27T04:39:23.752000000Z	{"outcome":"done","ticket":null}	t
lab	red-cards/2026-12-27T04:39:00.869Z	oncall	1	2026-12-27T04:39:01.122000000Z	{"outcome":"done","ticket":null}	t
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
lab	1	\N	2026-12-27T04:39:00.869000000Z	{"at":"2026-12-27T04:39:00.869Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"cannot be recovered: no backup or replica is known that survives"}}	\\xc75da66e4ae3bf66592dccc2ded280a19b29a2c0322f621021e982161c0b4af0
lab	2	\N	2026-12-27T04:39:00.869000000Z	{"at":"2026-12-27T04:39:00.869Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"it has no backup"}}	\\xe9ca2616074b59dc30985c510d535f6e5802ea750e0ab6e468c75e22503c659c
lab	3	1	2026-12-27T04:39:01.437000000Z	{"at":"2026-12-27T04:39:01.437Z","case":1,"what":{"noted":"person-opened","node":"pve4","by":"operator","reason":"replace power supply PS2"}}	\\x49b94fdd7b8d803d86b4d7ede49634d769853aaff0a73feadd34b4797a420841
lab	4	1	2026-12-27T04:39:01.437000000Z	{"at":"2026-12-27T04:39:01.437Z","case":1,"what":{"noted":"planned","moves":1,"ha":0,"stays":0,"stops":0,"hash":"4def28ecaf127f2c5edbc4682a90db4d85c76df1d2654a3338f1a6e40026006f"}}	\\xaa8467db8ae798ff8486a030b7522a3a218d435fee6bad7396e3d109b99493e7
lab	5	1	2026-12-27T04:39:01.437000000Z	{"at":"2026-12-27T04:39:01.437Z","case":1,"what":{"noted":"warned","wait":{"wait":"no-spare-quorum","votes_left":2,"votes_total":4}}}	\\xa252bd0a93f2e9c523bc62f82c9485ed1d7f2a7726bd44a60e4ae20264732a14
lab	6	1	2026-12-27T04:39:03.480000000Z	{"at":"2026-12-27T04:39:03.48Z","case":1,"what":{"noted":"parts-listed","sources":[["proxmox",4],["bmc",8]],"blind":[]}}	\\x572bfa2e923a816af0108fe98607664968cd7c9fceda67f27740591d7facf5cb
lab	7	1	2026-12-27T04:39:03.480000000Z	{"at":"2026-12-27T04:39:03.48Z","case":1,"what":{"noted":"drain-begins","node":"pve4"}}	\\x4f05f5480285e0a8dd012bbf3949ff66b76e9a476c95ea22ff3e7147460b3e7c
lab	8	1	2026-12-27T04:39:03.480000000Z	{"at":"2026-12-27T04:39:03.48Z","case":1,"what":{"noted":"leaves","guest":401,"name":"build","to":"pve3","how":"live"}}	\\xb6426c467bf0e63a7d9d6ed86f4666b94649fc9bbaf154e1ec0eec7d9f677ea8
lab	9	1	2026-12-27T04:39:06.597000000Z	{"at":"2026-12-27T04:39:06.597Z","case":1,"what":{"noted":"arrived","guest":401,"name":"build","node":"pve3","took":"3s"}}	\\x5b977d0519dfc127f0731b1ce3d7794e7da2b1d6de9c5441539ec14faca2a21c
lab	10	1	2026-12-27T04:39:20.062000000Z	{"at":"2026-12-27T04:39:20.062Z","case":1,"what":{"noted":"empty","node":"pve4"}}	\\x69549a96dc91f471c3962b7af1db83a3b3bb5d3bb157b2af4ad4a714b4e655ac
lab	11	1	2026-12-27T04:39:20.062000000Z	{"at":"2026-12-27T04:39:20.062Z","case":1,"what":{"noted":"took","node":"pve4","took":{"since":"2026-12-27T04:39:03.48Z","until":"2026-12-27T04:39:06.597Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":16}}}	\\xf748a18c3d833ef49fdfa87e07d5157bacedcf6224a521f6c2c7dc5999cba811
lab	12	1	2026-12-27T04:39:20.062000000Z	{"at":"2026-12-27T04:39:20.062Z","case":1,"what":{"noted":"handed-over","node":"pve4"}}	\\xab0fd0a684ef39a0a45998a3935de5f4ee8fce5337df11fbc9ba1080ceb5c670
lab	13	1	2026-12-27T04:39:20.062000000Z	{"at":"2026-12-27T04:39:20.062Z","case":1,"what":{"noted":"work-order-asked","title":"pve4: maintenance"}}	\\x1e22b89b4f6f4b3c19edbf6fda1ab44e2730e52b8266ee1911d91ff5f0a041ca
lab	14	1	2026-12-27T04:39:22.203000000Z	{"at":"2026-12-27T04:39:22.203Z","case":1,"what":{"noted":"work-order-written","ticket":"WO-1"}}	\\xef8918de6db98fa5e449b67b731fe603b7e909cbc8efd1c13222c886c5629f1e
lab	15	1	2026-12-27T04:39:22.392000000Z	{"at":"2026-12-27T04:39:22.392Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"message","number":1,"text":"I am at the rack; the label says 5N81-4D4W","report":null,"photos":[],"notifies":true}}}	\\xcecefbdfaea8313676a5f7bba890a28dd53073bc8d5d7c7c041c9d1c484611d3
lab	16	1	2026-12-27T04:39:22.706000000Z	{"at":"2026-12-27T04:39:22.706Z","case":1,"what":{"noted":"conversation","by":"operator","entry":{"kind":"answer","number":2,"text":"Good. Take PS2 out first, s'il vous plaît.","then":null,"seen":1}}}	\\xdb91677f190b05cedb545b2af5c53e3978ca29267c94b48c3cf651271a332f7e
lab	17	1	2026-12-27T04:39:23.045000000Z	{"at":"2026-12-27T04:39:23.045Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"message","number":3,"text":"The slot of PS2 is scorched","report":"more-damage","photos":["001.png"],"notifies":true}}}	\\x065f5c60b93d025134a7a1e5535a9fcb9b54d0d0d28416052161ea535f49d7cb
lab	18	1	2026-12-27T04:39:23.045000000Z	{"at":"2026-12-27T04:39:23.045Z","case":1,"what":{"noted":"waits","wait":{"wait":"problem-reported","number":3,"problem":"more-damage","text":"The slot of PS2 is scorched"}}}	\\xd83ce81fe4f7e54fbcb99f8c8e48ed8c144283e0393d37e47cfe85023672d2a1
lab	19	1	2026-12-27T04:39:23.398000000Z	{"at":"2026-12-27T04:39:23.398Z","case":1,"what":{"noted":"conversation","by":"operator","entry":{"kind":"answer","number":4,"text":"Leave the server off until I call.","then":"stop","seen":3}}}	\\xb0faecab607f5582f110ed28bf3022e5f361e7951cfd92af15075ff5c896ed71
lab	20	1	2026-12-27T04:39:23.398000000Z	{"at":"2026-12-27T04:39:23.398Z","case":1,"what":{"noted":"waits","wait":{"wait":"work-stopped","by":"operator"}}}	\\x57e72a301f00a7db57bb3ddbe483eaa39424218998e22e1f2755992b8efb82d5
lab	21	1	2026-12-27T04:39:23.746000000Z	{"at":"2026-12-27T04:39:23.746Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"message","number":5,"text":"The spare part does not fit either","report":"cannot-finish","photos":[],"notifies":true}}}	\\x30382deb5bef9f48da2e9c831b5e3693879fd9eca3d058c5f5468d8f24f4e407
lab	22	1	2026-12-27T04:39:23.746000000Z	{"at":"2026-12-27T04:39:23.746Z","case":1,"what":{"noted":"waits","wait":{"wait":"problem-reported","number":5,"problem":"cannot-finish","text":"The spare part does not fit either"}}}	\\x0dff17135b49b2aad6aa65abbbb6d402a56d5467401e9e5529cc10b7637eb189
lab	23	1	2026-12-27T04:39:24.102000000Z	{"at":"2026-12-27T04:39:24.102Z","case":1,"what":{"noted":"conversation","by":"operator","entry":{"kind":"link-replaced"}}}	\\x410af46850e309da09508c40aed6163acb4e12ebf67bd385ae13c294a9a85878
lab	24	1	2026-12-27T04:39:24.461000000Z	{"at":"2026-12-27T04:39:24.461Z","case":1,"what":{"noted":"remark","by":"operator","text":"The vendor sends a backplane on Monday","plain":true}}	\\x56a0134a4452e152c2b832d67393409f474444943faa3a770da1ec1831772fb5
lab	25	1	2026-12-27T04:39:24.794000000Z	{"at":"2026-12-27T04:39:24.794Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"step-ticked","step":"compare the serial number on the sheet with the one on the machine"}}}	\\x001e5eeb1e503c34225850c295a1a1d5deba89e144191aea6bbbc203ebfaa1ae
lab	26	1	2026-12-27T04:39:24.866000000Z	{"at":"2026-12-27T04:39:24.866Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"work-logged","text":"Took PS2 out"}}}	\\x792481c9f5513c6a3ace0a614fc661a6744eb75c2774f96b45c916f8c79f5481
lab	27	1	2026-12-27T04:39:24.866000000Z	{"at":"2026-12-27T04:39:24.866Z","case":1,"what":{"noted":"conversation","by":"technician","entry":{"kind":"read","side":"technician","up_to":2}}}	\\x20d4f2628fe712b67bc274f52a765ffb97595488087acb250a0e65ef1edf48e9
lab	28	\N	2026-12-27T04:39:25.084000000Z	{"at":"2026-12-27T04:39:25.084Z","case":null,"what":{"noted":"status-withdrawn","id":"d3a180fb3834","incident":"d3a180fb3834","by":"operator","reason":"posted on the wrong page"}}	\\x55aaa24f77e6d71faedc8fecb6ca46e8b5e9cd7e207dad2844ec6fce6f4e84bc
\.


--
-- Data for Name: leases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leases (cluster, holder, term, until) FROM stdin;
lab	moved in	1	2026-12-27 05:11:38.638136+00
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
lab	journal_head	{"seq":28,"hash":"55aaa24f77e6d71faedc8fecb6ca46e8b5e9cd7e207dad2844ec6fce6f4e84bc"}
lab	kept_asked_at	2026-12-27T04:39:00.817000000Z
lab	next_case	2
lab	pruned_at	2026-12-27T04:39:00.817000000Z
lab	seal	7094c1321d6baab8709c8b41853bc903f55795ea09e3d87ff59b579cb767600a
\.


--
-- Data for Name: notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notices (cluster, id, seq, case_id, at, doc) FROM stdin;
lab	red-cards/2026-12-27T04:39:00.869Z	1	\N	2026-12-27T04:39:00.869000000Z	{"id":"red-cards/2026-12-27T04:39:00.869Z","at":"2026-12-27T04:39:00.869Z","urgency":"page","title":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives","body":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows the recovery status of all guests.\\n- Guest 204: cannot be recovered: no backup or replica is known that survives. Give it shared disks, a replica, or a backup elsewhere with room to restore it.\\n- Guest 204: it has no backup. Back it up to a storage outside its node and its own storage.\\n","node":null,"case":null,"to":["oncall"],"links_to":"recovery"}
lab	case-1/drain-begins	2	1	2026-12-27T04:39:03.480000000Z	{"id":"case-1/drain-begins","at":"2026-12-27T04:39:03.48Z","urgency":"tell","title":"pve4 is being drained","body":"pve4 is being drained\\n\\nReason: replace power supply PS2, asked by operator\\nEffect: no guest stops; moved while running: 1 guest\\n\\nWhat pitlane does: moves its guests to the other nodes.\\n\\nWhat to do: nothing; pitlane show 1\\n","node":"pve4","case":1,"to":["oncall"]}
lab	case-1/handed-over	3	1	2026-12-27T04:39:20.062000000Z	{"id":"case-1/handed-over","at":"2026-12-27T04:39:20.062Z","urgency":"tell","title":"pve4 is handed over to the technician","body":"pve4 is handed over to the technician\\n\\nReason: replace power supply PS2, asked by operator\\n\\nWhat pitlane does: keeps the node out until the work is done and the health checks pass.\\n\\nWhat to do: before switching it off, ask: pitlane show 1. When done: pitlane done 1\\nThe job sheet's link is secret; it is in the work order and on the case's page.\\n","node":"pve4","case":1,"to":["oncall"]}
lab	case-1/message-1	4	1	2026-12-27T04:39:22.392000000Z	{"id":"case-1/message-1","at":"2026-12-27T04:39:22.392Z","urgency":"tell","title":"pve4: the technician writes: I am at the rack; the label says 5N81-4D4W","body":"pve4: the technician writes: I am at the rack; the label says 5N81-4D4W\\n\\nReason: replace power supply PS2, asked by operator\\n\\nWhat pitlane does: goes on.\\n\\nWhat to do: answer on the case's page, or pitlane answer 1 TEXT\\n","node":"pve4","case":1,"to":["oncall"]}
lab	case-1/message-3	5	1	2026-12-27T04:39:23.045000000Z	{"id":"case-1/message-3","at":"2026-12-27T04:39:23.045Z","urgency":"page","title":"pve4: the technician reports more damage: The slot of PS2 is scorched","body":"pve4: the technician reports more damage: The slot of PS2 is scorched\\n\\nReason: replace power supply PS2, asked by operator\\n\\nWhat pitlane does: undoes nothing and moves no guest back until an operator lets the work go on.\\n\\nWhat to do: answer on the case's page, or pitlane answer 1 TEXT with --stop or --go-on\\n","node":"pve4","case":1,"to":["oncall"]}
lab	case-1/message-5	6	1	2026-12-27T04:39:23.746000000Z	{"id":"case-1/message-5","at":"2026-12-27T04:39:23.746Z","urgency":"page","title":"pve4: the technician reports that the work cannot be finished: The spare part does not fit either","body":"pve4: the technician reports that the work cannot be finished: The spare part does not fit either\\n\\nReason: replace power supply PS2, asked by operator\\n\\nWhat pitlane does: undoes nothing and moves no guest back until an operator lets the work go on.\\n\\nWhat to do: answer on the case's page, or pitlane answer 1 TEXT with --stop or --go-on\\n","node":"pve4","case":1,"to":["oncall"]}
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
lab	status-days	all	\N	0	{"since":"2026-12-27T04:39:00.821Z","days":{"2026-12-27":"no-failure"}}	\\x855e037257834519a1703da12fd1f58b2086bc0ec3dd6bc81a0f832e6c3307b3
lab	node-packages	pve3	\N	0	{"node":"pve3","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.878Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.878Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.878Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.878Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.878Z"},"replaced":{},"replaced_kernels":[]}	\\x734cce61a3db7d6a781537aad95c211a7cdacee55ee37619af467a5f95b57455
lab	node-packages	pve2	\N	0	{"node":"pve2","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.874Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.874Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.874Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.874Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.874Z"},"replaced":{},"replaced_kernels":[]}	\\x59bf3e84c078810e559f31f416c8457850e6c5493c6021a199bceadfded3e894
lab	node-packages	pve4	\N	0	{"node":"pve4","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.884Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.884Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.884Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.884Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.884Z"},"replaced":{},"replaced_kernels":[]}	\\xf1d6faabaf386cd58a1f4e6870d424f5c496dd9a919953012b9c7a0ee97910b2
lab	node-packages	pve1	\N	0	{"node":"pve1","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.872Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.872Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.872Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.872Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.872Z"},"replaced":{},"replaced_kernels":[]}	\\x958d600295fd655687cf75693e9db62467cb93deaa70ea4bd60c963ef2403137
lab	patch-state	cluster	\N	0	{"nodes":{"pve1":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve1-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.872Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.872Z","failure":null}},"pve2":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve2-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.874Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.872Z","failure":null}},"pve3":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve3-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.878Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.872Z","failure":null}},"pve4":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve4-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.884Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"1.9","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.872Z","failure":null}}}}	\\x12026f96424e472d87cb52e3a8df76ccec099a69181906c8fcdcf3470154d499
lab	session	39482fd9c7b273d2f0b7069ac3addc6baf14aa083329bbc8538294f46d2df55c	\N	0	{"secret_sha256":"39482fd9c7b273d2f0b7069ac3addc6baf14aa083329bbc8538294f46d2df55c","login":{"token":{"token_sha256":"2b2577f455616d63bbcb76676b219056860f972a5c38cc4fc33bec3f23e20561"}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:00.99Z","expires_at":"2026-12-27T16:39:00.99Z","ended":null}	\\x39df4cdd6d41ed1664224758ded737072039acd724e68c00ced7a9afe233c21a
lab	session	f0855ec7eb243bcedffe4ef5b2b47fe3b770273276e361278c11cecb352de014	\N	0	{"secret_sha256":"f0855ec7eb243bcedffe4ef5b2b47fe3b770273276e361278c11cecb352de014","login":{"token":{"token_sha256":"dab43273b7cc0316dceb0cec7dc4febcb6e10122dbbad72a492c830362997a9f"}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:01.001Z","expires_at":"2026-12-27T16:39:01.001Z","ended":null}	\\x287474ff3bbb728aa4908d2a179cde4957ad8859d356055035e316688d6c085f
lab	monitor-node	pve1	\N	0	{"node":"pve1","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve1"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve1"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve1"}],[{"class":"disk","name":"S-pve1-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.085Z"}}}],[{"class":"disk","name":"S-pve1-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.091Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26014"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:01.024Z","condition":"in-service"},"outbox":[]}	\\xad29a3a89b5043c7c57cb5968262423d06957f2678323ed9e98aabf92d221ca1
lab	will	104	\N	0	{"guest":104,"name":"tickets","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-104-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":104,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/104/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x6dc42a96684d81cff138a9a058b0a0a19d3a9dcf5f9f74e7cf35b391e25a6eae
lab	monitor-node	pve2	\N	0	{"node":"pve2","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve2"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve2"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve2"}],[{"class":"disk","name":"S-pve2-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.085Z"}}}],[{"class":"disk","name":"S-pve2-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.086Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26015"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:01.024Z","condition":"in-service"},"outbox":[]}	\\xbd319af1695d2047cf67781cb176d6a5d4619322aaee5c20ea90eb317c51501b
lab	monitor-node	pve3	\N	0	{"node":"pve3","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve3"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve3"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve3"}],[{"class":"disk","name":"S-pve3-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.085Z"}}}],[{"class":"disk","name":"S-pve3-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.088Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26016"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:01.024Z","condition":"in-service"},"outbox":[]}	\\xf8309e3129e42055732cefce660ca5cce1440002e2a2ecbec27d1a0ec24a43e7
lab	monitor-node	pve4	\N	0	{"node":"pve4","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve4"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve4"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve4"}],[{"class":"disk","name":"S-pve4-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.085Z"}}}],[{"class":"disk","name":"S-pve4-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:01.094Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26017"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:01.024Z","condition":"handed-over"},"outbox":[]}	\\xf8145152efdeb061ebb82318bfde5b9b40337f5a10ed18562e8948bf517524f2
lab	card-counts	card-counts	\N	0	{"read_at":"2026-12-27T04:39:00.869Z","cards":{"red":1,"green":11},"readiness":{"over_promised_time":0,"over_promised_loss":0,"last_tests":{},"never_tested":12,"tests_overdue":0,"oldest_test_at":null}}	\\xc4f99b48fe5eee1bed7dae135d077653805dd0868d650e57e510a437753656e1
lab	cluster-setup	cluster-setup	\N	0	{"read_at":"2026-12-27T04:39:00.869Z","setups_read_at":"2026-12-27T04:39:00.869Z","nodes":{"pve1":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve2":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve3":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve4":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}}},"machines":{"pve1":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve2":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve3":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve4":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]}},"ha_rules":{"resources":{},"nodes":[],"guests":[],"broken":{},"auto_rebalance":false,"datacenter":{"scheduler":"basic","counts_managed_only":false,"workers":null,"bwlimit":null}},"stores":{"pbs":{"kind":"pbs","shared":true,"nodes":[],"server":"192.0.2.50","base":"the server 192.0.2.50","backups":{"known":{"value":[],"at":"2026-12-27T04:39:00.928Z"}},"datastore":{"server":"192.0.2.50","port":8007,"name":"main","namespace":null,"fingerprint":null},"content":["backup"],"pool":null,"key":null},"shared":{"kind":"rbd","shared":true,"nodes":[],"server":null,"base":"this cluster's Ceph","backups":"not-asked","content":["images","rootdir"],"pool":null,"key":null,"ceph":{"pools":["rbd"],"monitors":[]}},"tank":{"kind":"zfspool","shared":false,"nodes":[],"server":null,"base":null,"backups":"not-asked","content":["images","rootdir"],"pool":"tank","key":null}},"listed_at":{"pbs":"2026-12-27T04:39:00.928Z"},"jobs":[{"id":"nightly","enabled":true,"storage":"pbs","node":null,"guests":{"all-but":[]}}],"privileges":{"granted":{"/":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/access":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/mapping":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/nodes":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/pool":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/sdn":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/storage":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/vms":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"]}},"votes":{"nodes":{"pve1":1,"pve2":1,"pve3":1,"pve4":1},"qdevice":0,"qdevice_away":false},"addresses":{"pve1":["127.0.0.1"],"pve2":["127.0.0.1"],"pve3":["127.0.0.1"],"pve4":["127.0.0.1"]},"reminded_at":"2026-12-27T04:39:00.869Z","pages":true}	\\x3a2e619cc0acc3d6beef507ad3afa03d54af0657f5f18bae83518ea692ce4eb9
lab	will	101	\N	0	{"guest":101,"name":"shop","kind":"qemu","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-101-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":101,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/101/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x4669164dc09c1ca776208af218fbdc3ae465c1266c4951eb0a5c29754ae7fe85
lab	will	102	\N	0	{"guest":102,"name":"proxy","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-102-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":102,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/102/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x0a6d5c34cc70555a72814a790749744d17a9bf30ce151037bba9a37310c586f9
lab	will	103	\N	0	{"guest":103,"name":"wiki","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-103-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":103,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/103/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xf2ef968a0dfb5c06038fb3b8d421ab0e1810b9f4c7f6f41f6aa04dcc7136a2e6
lab	will	105	\N	0	{"guest":105,"name":"blog","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"dental","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-105-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":105,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/105/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x2e8a1ddc8736b8cb4dd1a7ec82d82e92830b13931eb440337a5d30ecef39319a
lab	will	106	\N	0	{"guest":106,"name":"forum","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-106-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":106,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/106/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x0c0520fdf8f60cc5b839e5f658871ba089c57b95718142215049f17cc832df17
lab	will	201	\N	0	{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xa6ff47531531369f8fc4638c631ae985dcdf34181f3acc8bf18ae953b2f5e1c9
lab	will	202	\N	0	{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xfc088073862e1a3ae03323f9e70953e9f1bb33f903c43e607a8a2b9076ea7237
lab	will	203	\N	0	{"guest":203,"name":"crm","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x54319fb120362022f8d46e5a8672bfb4e32ee6235374e87f470269cf1c3ba2d8
lab	will	204	\N	0	{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-27T04:39:00.869Z"}	\\x431177d69735815cc0d0aea94a2933ced5111a93e1c709a4c63fff8ac49fcc3c
lab	will	301	\N	0	{"guest":301,"name":"dns","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-301-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":301,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/301/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x94967572a2050d78cc88c12e595b93951f397455c5c3be8122b700c0930cf5c9
lab	will	401	\N	0	{"guest":401,"name":"build","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-401-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":401,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/401/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"history":{"setup_read_at":"2026-12-27T04:39:52.241Z"},"paged":{},"red_since":null}	\\xf39ebe9652e38b58732be3f957cd509b07d73714bbdae713c62190251f092b10
lab	monitor-log-times	cluster	\N	0	{"written_at":"2026-12-27T04:39:01.118Z","read_at":{"pve1":"2026-12-27T04:39:01.024Z","pve2":"2026-12-27T04:39:01.024Z","pve3":"2026-12-27T04:39:01.024Z","pve4":"2026-12-27T04:39:01.024Z"}}	\\xabd01e4fb98f404c0b74ec424fca5a0eb67ea656e599075538c6a4b61f63dc48
lab	session	57c2cd72ef2c05d4e65d0a7fd08b4d90c499f01f44b72d275b56b99464348e37	\N	0	{"secret_sha256":"57c2cd72ef2c05d4e65d0a7fd08b4d90c499f01f44b72d275b56b99464348e37","login":{"account":{"provider":"proxmox","user":{"login":"alice@pve","role":"operate","clusters":null,"renewal":"d67a356a65c23b8558a2eea045291b4c.5zgS8IWI0PUTym3sHdQ3Tg=="},"confirmed_at":"2026-12-27T04:39:01.13Z","checked_at":"2026-12-27T04:39:01.13Z","is_being_checked":false}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:01.13Z","expires_at":"2026-12-27T16:39:01.13Z","ended":null}	\\x78dbbd519183d74161493c1bbb0b2ea54a1353126b4e9f17351a657f12a392e4
lab	session	8f58f7b7f15c4119d93ccb0f9412e8d260650b743a22aa04c48db1d6f0f0cfc7	\N	0	{"secret_sha256":"8f58f7b7f15c4119d93ccb0f9412e8d260650b743a22aa04c48db1d6f0f0cfc7","login":{"account":{"provider":"proxmox","user":{"login":"bob@pve","role":"approve","clusters":null,"renewal":""},"confirmed_at":"2026-12-27T04:39:01.133Z","checked_at":"2026-12-27T04:39:01.133Z","is_being_checked":false}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:01.133Z","expires_at":"2026-12-27T16:39:01.133Z","ended":"revoked"}	\\xf3f6a28725b6fce98f81821db98c536db0c4e8a6c9e808c25b83f500a5f5b6e5
lab	finished-sign-in	5229d0eef5dec3b674757f3bf15658857067a44196e27dee01e659246b577f6c	\N	0	{"state_sha256":"5229d0eef5dec3b674757f3bf15658857067a44196e27dee01e659246b577f6c","writer":"8631bde4f0d898c3","expires_at":"2026-12-27T16:39:01.141Z"}	\\x4489331ab7ea3046b2b55ec190faa2f4e8c8a250d3ad68da5e2a1967ae29ca2a
lab	session	51251e3a50e9fc22c06a006a6e9c2a376ef2399050a98dde3e434852b2d5c725	\N	0	{"secret_sha256":"51251e3a50e9fc22c06a006a6e9c2a376ef2399050a98dde3e434852b2d5c725","login":{"account":{"provider":"oidc","user":{"login":"carol","role":"operate","clusters":null,"renewal":"33b59e5af9efce032f0f20c80bfb0571.4iUfSg64RmhRxoDvFjptRcNkl03cJXYD7qu4fqaHYc13epdRS9DL//0WZiIs4YEaLeeAJyAygtud9NTFd0y4G6iYU8Lk8OGSUQBzhvOnBXJDumXXM3l5bc54pRqXwaaB0w=="},"confirmed_at":"2026-12-27T04:39:01.189Z","checked_at":"2026-12-27T04:39:01.189Z","is_being_checked":false}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:01.189Z","expires_at":"2026-12-27T16:39:01.189Z","ended":null}	\\x91571345d849007fe52a95c05accba8c3226aba79131e9a762cdb2dd7ef4b5d3
lab	finished-sign-in	2f46360d990d251251834ec85aa3216e6d08fab0cf192b32252cdbf850615bdd	\N	0	{"state_sha256":"2f46360d990d251251834ec85aa3216e6d08fab0cf192b32252cdbf850615bdd","writer":"13ba238011ac8b32","expires_at":"2026-12-27T16:39:01.195Z"}	\\x760a546e5e6f3ec50b47a84fa82a2d243435160c0512012188dbe95e1e904c97
lab	session	374bf300a30228980e34ff9552044146f2195074badbc27b298d59ceb91d5ae8	\N	0	{"secret_sha256":"374bf300a30228980e34ff9552044146f2195074badbc27b298d59ceb91d5ae8","login":{"account":{"provider":"oidc","user":{"login":"dave","role":"read","clusters":null,"renewal":""},"confirmed_at":"2026-12-27T04:39:01.226Z","checked_at":"2026-12-27T04:39:01.226Z","is_being_checked":false}},"address":"127.0.0.1","started_at":"2026-12-27T04:39:01.226Z","expires_at":"2026-12-27T16:39:01.226Z","ended":"signed-out"}	\\xc9361ec2a648de70a7e28a7e08892b3e07b3d2a9148b3f0711a79b28a62c949b
lab	maintenance	1	1	1	{"case":1,"earlier":[{"at":"2026-12-27T04:39:03.48Z","change":"stage","stage":"moving","begins":"2026-12-27T04:39:03.48Z","ends":"2026-12-27T08:39:03.48Z","eta":"on-time","harm":"nothing","emergency":false}],"latest":{"at":"2026-12-27T04:39:20.062Z","change":"stage","stage":"working","begins":"2026-12-27T04:39:03.48Z","ends":"2026-12-27T08:39:03.48Z","eta":"on-time","harm":"nothing","emergency":false}}	\\xa3efc2eee42fe822dfadcbe41340807e2ee70ce37e548026f837c0948fda2e33
lab	status-post	7c73d944da4a	\N	0	{"id":"7c73d944da4a","incident":"7c73d944da4a","at":"2026-12-27T04:39:24.845Z","order":"2026-12-27T04:39:24.845Z","title":null,"progress":"investigating","impact":"partial","services":[],"say":"known","text":"Storage is slow in hall B","ends":null,"next":"2026-12-27T04:54:24.845Z","lead":null,"corrects":null,"by":"operator"}	\\x04a7ca7c26108e98bddf3f3abc02784f1753f70da6223f7cd8d7ba712da57715
lab	status-post	d3a180fb3834	\N	0	{"id":"d3a180fb3834","incident":"d3a180fb3834","at":"2026-12-27T04:39:24.904Z","order":"2026-12-27T04:39:24.904Z","title":null,"progress":"investigating","impact":"partial","services":[],"say":"known","text":"Meant for another site","ends":null,"next":"2026-12-27T04:54:24.904Z","lead":null,"corrects":null,"by":"operator"}	\\x5bd0606cab88262d70f6062de73b45290f8b4e1738959cac5d0672d7410bddcf
lab	status-withdrawal	d3a180fb3834	\N	0	{"id":"d3a180fb3834","incident":"d3a180fb3834","at":"2026-12-27T04:39:25.074Z","by":"operator","reason":"posted on the wrong page","posts":[{"id":"d3a180fb3834","incident":"d3a180fb3834","at":"2026-12-27T04:39:24.904Z","order":"2026-12-27T04:39:24.904Z","title":null,"progress":"investigating","impact":"partial","services":[],"say":"known","text":"Meant for another site","ends":null,"next":"2026-12-27T04:54:24.904Z","lead":null,"corrects":null}],"in_journal":true}	\\x6942306f02eed14d43c3e08a662b70ebffb5dbb5141337affb0410745eaee617
\.


--
-- Data for Name: requests; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.requests (cluster, id, at, doc, reply, replied_at, seal) FROM stdin;
lab	9c2dac1dd9baa79760adccab3f27a584	2026-12-27T04:39:01.331000000Z	{"id":"9c2dac1dd9baa79760adccab3f27a584","by":"operator","at":"2026-12-27T04:39:01.331Z","ask":{"ask":"drain","node":"pve4","reason":"replace power supply PS2","yes":true}}	{"reply":"accepted","case":1}	2026-12-27T04:39:01.437000000Z	\N
lab	50518f3b115c8d9973723896aa7eccda	2026-12-27T04:39:22.335000000Z	{"id":"50518f3b115c8d9973723896aa7eccda","by":"technician","at":"2026-12-27T04:39:22.335Z","ask":{"ask":"conversation","case":1,"do":"say","text":"I am at the rack; the label says 5N81-4D4W","report":null,"photos":[]}}	{"reply":"accepted","case":1}	2026-12-27T04:39:22.392000000Z	\N
lab	270b01c454a5c9579cb6f65f5ca1e064	2026-12-27T04:39:22.673000000Z	{"id":"270b01c454a5c9579cb6f65f5ca1e064","by":"operator","at":"2026-12-27T04:39:22.673Z","ask":{"ask":"conversation","case":1,"do":"answer","text":"Good. Take PS2 out first, s'il vous plaît.","then":null,"seen":null}}	{"reply":"accepted","case":1}	2026-12-27T04:39:22.706000000Z	\N
lab	c96761260a31a1ac433dc94a6d2340e1	2026-12-27T04:39:23.016000000Z	{"id":"c96761260a31a1ac433dc94a6d2340e1","by":"technician","at":"2026-12-27T04:39:23.016Z","ask":{"ask":"conversation","case":1,"do":"say","text":"The slot of PS2 is scorched","report":"more-damage","photos":["001.png"]}}	{"reply":"accepted","case":1}	2026-12-27T04:39:23.045000000Z	\N
lab	00361f43f5591ddc086d145aaec5a813	2026-12-27T04:39:23.364000000Z	{"id":"00361f43f5591ddc086d145aaec5a813","by":"operator","at":"2026-12-27T04:39:23.364Z","ask":{"ask":"conversation","case":1,"do":"answer","text":"Leave the server off until I call.","then":"stop","seen":null}}	{"reply":"accepted","case":1}	2026-12-27T04:39:23.398000000Z	\N
lab	4269c162d35835f5294fd08aab944de7	2026-12-27T04:39:23.706000000Z	{"id":"4269c162d35835f5294fd08aab944de7","by":"technician","at":"2026-12-27T04:39:23.706Z","ask":{"ask":"conversation","case":1,"do":"say","text":"The spare part does not fit either","report":"cannot-finish","photos":[]}}	{"reply":"accepted","case":1}	2026-12-27T04:39:23.746000000Z	\N
lab	da29e0ff4d5960f2ceb1aa2b4c32075c	2026-12-27T04:39:24.057000000Z	{"id":"da29e0ff4d5960f2ceb1aa2b4c32075c","by":"operator","at":"2026-12-27T04:39:24.057Z","ask":{"ask":"conversation","case":1,"do":"new-link"}}	{"reply":"accepted","case":1}	2026-12-27T04:39:24.102000000Z	\N
lab	cfa7fd03582bf78cf8be89f7ee6c4fef	2026-12-27T04:39:24.426000000Z	{"id":"cfa7fd03582bf78cf8be89f7ee6c4fef","by":"operator","at":"2026-12-27T04:39:24.426Z","ask":{"ask":"note","case":1,"text":"The vendor sends a backplane on Monday"}}	{"reply":"accepted","case":1}	2026-12-27T04:39:24.461000000Z	\N
lab	de939c0c66903b4235c9e91164c39484	2026-12-27T04:39:24.753000000Z	{"id":"de939c0c66903b4235c9e91164c39484","by":"technician","at":"2026-12-27T04:39:24.753Z","ask":{"ask":"conversation","case":1,"do":"tick","step":"compare the serial number on the sheet with the one on the machine"}}	{"reply":"accepted","case":1}	2026-12-27T04:39:24.794000000Z	\N
lab	7fd2d8f3de151c34b5ecc83389b06926	2026-12-27T04:39:24.759000000Z	{"id":"7fd2d8f3de151c34b5ecc83389b06926","by":"technician","at":"2026-12-27T04:39:24.759Z","ask":{"ask":"conversation","case":1,"do":"log-work","text":"Took PS2 out"}}	{"reply":"accepted","case":1}	2026-12-27T04:39:24.866000000Z	\N
lab	f217a57bf615953c33c08574cd13fc94	2026-12-27T04:39:24.767000000Z	{"id":"f217a57bf615953c33c08574cd13fc94","by":"technician","at":"2026-12-27T04:39:24.767Z","ask":{"ask":"conversation","case":1,"do":"read","side":"technician","up_to":2}}	{"reply":"accepted","case":1}	2026-12-27T04:39:24.866000000Z	\N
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
lab	case-1/away-401	1	1	2026-12-27T04:39:03.490000000Z	{"outcome":"done","ticket":null}	\\xe6018a250c1314cc8ac30207b2010283d74956042943d01716197d94a1a3b76b
lab	case-1/work-order	1	1	2026-12-27T04:39:20.070000000Z	{"outcome":"done","ticket":"WO-1"}	\\xbf0843263b8ec99d39284885894494f34e4b48cc10ead5924e6736da0fc3a3f6
\.


--
-- Data for Name: work_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work_orders (cluster, number, key, case_id, at, status, closed_at, doc) FROM stdin;
lab	1	case-1/work-order	1	2026-12-27T04:39:20.067000000Z	open	\N	{"node":"pve4","title":"pve4: maintenance","body":"Your job sheet, with what is safe now: http://127.0.0.1:26012/job/1-5b3e08eda9211858c7dd175771a3f71e\\n\\nasked for by operator: replace power supply PS2\\n\\nThe guests have left pve4. Before you switch it off, ask: pitlane show 1\\nWhen you are done: pitlane done 1\\n\\nIf pitlane is unavailable, these commands undo its changes:\\npvesh create /nodes/pve3/qemu/401/migrate --target pve4 --online 1 --with-local-disks 1    # build\\n# close the work order in its ticket system","checklist":["compare the serial number on the sheet with the one on the machine","do the work and write down what was changed"]}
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


