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
lab	1	pve2	stranded	4	\N	\N	{"id":1,"node":"pve2","policy":"manual","origin":{"origin":"person","by":"operator","reason":"pve2 is offline","yes":false},"opened_at":"2026-12-27T04:39:39.639Z","faults":[],"phase":{"phase":"stranded","since":"2026-12-27T04:39:39.639Z","cancelled":null},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{},"work_order":{"since":"2026-12-27T04:39:39.639Z","round":1,"ticket":"WO-1","why":"","warning":null,"warned":0,"names":[]},"locate":[],"silence":null},"wait":{"wait":"stranded-guests","guests":[202]},"overran":false,"late":false,"heal":false,"took":null,"parts":{"baseline":{},"accepted":[],"given_up":{},"replaced":[],"osds":[],"osds_given_up":null,"told":false},"conversation":{"newest":0,"reports":[],"question":null,"stopped_by":null,"read_by_technician":0,"read_by_operator":0,"link":{"renewals":0,"since":"2026-12-27T04:39:39.639Z"},"last_call":null},"revision":4}	\\x16904072a86a1f5941d18be66027d0b9a44869d0f729fc1d14d4469b79d2b513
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
lab	outage/2026-12-27T04:39:31.637Z/pve2/approved-879853ebe6c1	oncall	1	2026-12-27T04:39:39.647000000Z	{"outcome":"done","ticket":null}	t
lab	outage/2026-12-27T04:39:31.637Z/pve2/power-switched	oncall	1	2026-12-27T04:39:38.668000000Z	{"outcome":"done","ticket":null}	t
lab	outage/2026-12-27T04:39:31.637Z/pve2/unproved	oncall	1	2026-12-27T04:39:56.542000000Z	{"outcome":"done","ticket":null}	t
lab	red-cards/2026-12-27T04:39:00.258Z	oncall	1	2026-12-27T04:39:00.697000000Z	{"outcome":"done","ticket":null}	t
lab	red-cards/2026-12-27T04:39:31.637Z	oncall	1	2026-12-27T04:39:31.892000000Z	{"outcome":"done","ticket":null}	t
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
lab	1	\N	2026-12-27T04:39:00.258000000Z	{"at":"2026-12-27T04:39:00.258Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"cannot be recovered: no backup or replica is known that survives"}}	\\xeca2ee85838aa4225ff33738b7173b30940f8ba968bd0e251f673c3a74c3359f
lab	2	\N	2026-12-27T04:39:00.258000000Z	{"at":"2026-12-27T04:39:00.258Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"it has no backup"}}	\\x3e5bf1017c5ec689f9ac6b504a21caf1b2b630d73dbef3c43545651efe9eda5a
lab	3	\N	2026-12-27T04:39:07.069000000Z	{"at":"2026-12-27T04:39:07.069Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":201,"node":"pve3","copy":990000,"change":{"kind":"started","from":"pbs","to":"tank","by":"operator"}}}}	\\xdf0323a2ac9faefb4e36cb4932aa13bf312773ceb462aa3d53e4939d63ab2488
lab	4	\N	2026-12-27T04:39:11.194000000Z	{"at":"2026-12-27T04:39:11.194Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":201,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:11.194Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/201/2026-12-27T00:00:00Z","boot":"12s","reason":null}}}}	\\xcee6b7c43ce346a46186384101001290957a63cbcf1ca3d81ff03ac04a7b1b61
lab	5	\N	2026-12-27T04:39:11.194000000Z	{"at":"2026-12-27T04:39:11.194Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":201,"node":"pve3","copy":990000,"change":{"kind":"copy-gone"}}}}	\\x6db75df979171c50032bfc6bd7c398c8e819a17a162187c286cd2b07d903d633
lab	6	\N	2026-12-27T04:39:12.431000000Z	{"at":"2026-12-27T04:39:12.431Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":301,"node":"pve4","copy":990001,"change":{"kind":"started","from":"pbs","to":"tank","by":"operator"}}}}	\\x2b98a079dd65195522b53a9d0d6a2b9b07969b7631bc54817a2b303d4efbf7c6
lab	7	\N	2026-12-27T04:39:16.777000000Z	{"at":"2026-12-27T04:39:16.777Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":301,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:16.777Z","by":"operator","automatic":{"result":"boot-not-seen","node":"pve4","backup":"pbs:backup/vm/301/2026-12-27T00:00:00Z","boot":null,"reason":"the guest agent did not answer"}}}}	\\xb0f19aa9b983063c61db5577a80d6e94318e18e41a9548953a7e1aa787e6c786
lab	8	\N	2026-12-27T04:39:16.777000000Z	{"at":"2026-12-27T04:39:16.777Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":301,"node":"pve4","copy":990001,"change":{"kind":"copy-gone"}}}}	\\x4511561e2c7c459edad6c6a0f224ab1fe73ef99d586035b70adfb40f6691cad5
lab	9	\N	2026-12-27T04:39:17.988000000Z	{"at":"2026-12-27T04:39:17.988Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":102,"node":"pve3","copy":990002,"change":{"kind":"started","from":"pbs","to":"tank","by":"operator"}}}}	\\x59f5883a2d38a6f236c80cb83c5ab3009f57ae3aacf673d1513f8d4b99b11c94
lab	10	\N	2026-12-27T04:39:20.350000000Z	{"at":"2026-12-27T04:39:20.35Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":102,"from":"pbs","to":"tank","bytes":8589934592,"took":null,"at":"2026-12-27T04:39:20.35Z","by":"operator","automatic":{"result":"failed","node":"pve3","backup":"pbs:backup/ct/102/2026-12-27T00:00:00Z","boot":null,"reason":"the restore failed: a chunk is missing"}}}}	\\xddda3ebf499f2ad7900743e592fc06a15a0fdedd4daeffc4ee131dbba44381cb
lab	11	\N	2026-12-27T04:39:20.350000000Z	{"at":"2026-12-27T04:39:20.35Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":102,"node":"pve3","copy":990002,"change":{"kind":"copy-gone"}}}}	\\x72c76903c2ae8be265453bca3876e09a11f429c5e53f7cb296412f3e0713d73c
lab	12	\N	2026-12-27T04:39:22.294000000Z	{"at":"2026-12-27T04:39:22.294Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":101,"node":"pve3","copy":990003,"change":{"kind":"started","from":"pbs","to":"tank","by":"operator"}}}}	\\x3388cf6d277517bcd1c6c1338aff348a92970cdb3ff877f885ddd2d5953aac14
lab	13	\N	2026-12-27T04:39:26.491000000Z	{"at":"2026-12-27T04:39:26.491Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":101,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:26.491Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/101/2026-12-27T00:00:00Z","boot":"12s","reason":null}}}}	\\x7b7d47ae0e51b7dc9549105b8a8bc99f97ed5c2d3ef1df83efc8fecaa343d7fb
lab	14	\N	2026-12-27T04:39:26.491000000Z	{"at":"2026-12-27T04:39:26.491Z","case":null,"what":{"noted":"restore-test-changed","test":{"guest":101,"node":"pve3","copy":990003,"change":{"kind":"copy-gone"}}}}	\\x4d6308b08392ca6e6f03ca2d127b9c3c36e6c1c7ed3e0a4e4ca387cd7e92b593
lab	15	\N	2026-12-27T04:39:26.602000000Z	{"at":"2026-12-27T04:39:26.602Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":401,"from":"pbs","to":"shared","bytes":8589934592,"took":"2m30s","at":"2026-12-27T04:39:26.602Z","by":"operator"}}}	\\x794e9d3900e67bd434ae465b11d07cf379593ebc5b908852325b963e60444cac
lab	16	\N	2026-12-27T04:39:31.637000000Z	{"at":"2026-12-27T04:39:31.637Z","case":null,"what":{"noted":"red-card","guests":[102],"finding":"its last restore test, from pbs, failed: the restore failed: a chunk is missing"}}	\\xd97699cc6220aab379804182bc8b1233588001369fc8cfa538eef06eab908a24
lab	17	\N	2026-12-27T04:39:32.382000000Z	{"at":"2026-12-27T04:39:32.382Z","case":null,"what":{"noted":"power-order","order":{"node":"pve2","to":"off","by":"operator","at":"2026-12-27T04:39:32.1Z","deadline":"2026-12-27T04:42:32.1Z","state":"accepted"}}}	\\xdec722d50b6cd8c579a880d1ae63ada37a2160b65c2bf74ae5c8411b10e753b7
lab	18	\N	2026-12-27T04:39:34.500000000Z	{"at":"2026-12-27T04:39:34.5Z","case":null,"what":{"noted":"power-order","order":{"node":"pve2","to":"off","by":"operator","at":"2026-12-27T04:39:32.1Z","deadline":"2026-12-27T04:41:34.5Z","state":"sent","sent_at":"2026-12-27T04:39:34.5Z"}}}	\\x32bc02a02f18111f510c4f36b46cef1543b1bcd7f852ec2bfa2d6f9ef4baa8fa
lab	19	\N	2026-12-27T04:39:38.660000000Z	{"at":"2026-12-27T04:39:38.66Z","case":null,"what":{"noted":"power-order","order":{"node":"pve2","to":"off","by":"operator","at":"2026-12-27T04:39:32.1Z","deadline":"2026-12-27T04:41:34.5Z","state":"confirmed","ended_at":"2026-12-27T04:39:38.66Z"}}}	\\x5212a94e081914fecc2a371f4036915954bf90ecbcd4901aa956da00f808777f
lab	20	\N	2026-12-27T04:39:38.660000000Z	{"at":"2026-12-27T04:39:38.66Z","case":null,"what":{"noted":"off-proved","node":"pve2","witness":"the BMC"}}	\\x9161d1d888fe6e62d4d2c2643049fafd9b2c7c4c3b3a717625f4f97d19a0dcbc
lab	21	\N	2026-12-27T04:39:39.180000000Z	{"at":"2026-12-27T04:39:39.18Z","case":null,"what":{"noted":"line-marked","guest":204,"name":"scratch","by":"operator","mark":"skipped","reason":"a scratch machine, nobody needs it"}}	\\xac8ad7e2d9a134052e6c7786d6947f7dee9696cba4b1b1023271d873572bfcd7
lab	22	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"recovery-begun","node":"pve2","by":"operator","cause":"pve2 is offline","guests":4}}	\\x83338e245337df8b059f7f4b509a2438892192bfeb4b31d50be662b2812cf01b
lab	23	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"recovery-execution","node":"pve2","progress":{"kind":"approved","by":"operator","first":null,"hash":"879853ebe6c147f53ff150bdea2141fe4a240fd72c45f24c65f8843d4b67e4d3","guests":[201,203,202]}}}	\\x08de00555896abccfebf93f1af3d6b7c7b4a275fa98e809390993b8538fac243
lab	24	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"recovery-execution","node":"pve2","progress":{"kind":"begun","guest":201,"name":"erp","way":"restore from pbs to tank on pve3"}}}	\\x3efdc46d6f39aa1cf4dc8b0a76b3ec14045a7ae2c8cbaa5f4a8bad073f60c703
lab	25	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"recovery-execution","node":"pve2","progress":{"kind":"begun","guest":203,"name":"crm","way":"use its shared disks on pve4"}}}	\\xfaf8d55e601475a68d3e87bc8665bf4f1e5b1fcf89118b84f885af4c6680156b
lab	26	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"work-order-asked","title":"pve2 is offline"}}	\\x09998ef57e010b0761ed7a17a0a0a6df34cf818a6757d8823e638b1109b54e4c
lab	27	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"letters-written","occasion":"outage","customers":3}}	\\xbdb5cbbc4c6b8d01f797d952b2db8c767764f2d5a4a9b0507f0bcd27d8f9768c
lab	28	1	2026-12-27T04:39:39.639000000Z	{"at":"2026-12-27T04:39:39.639Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\x9374ca1c763368a8e86d5600616711a45dfb5b1f0cd196ac1134385788ab302c
lab	29	1	2026-12-27T04:39:41.790000000Z	{"at":"2026-12-27T04:39:41.79Z","case":1,"what":{"noted":"work-order-written","ticket":"WO-1"}}	\\x628ec6b1160d70cc4aa070a3e9909a8886c0b6db71475054888f030d063e11c4
lab	30	1	2026-12-27T04:39:41.790000000Z	{"at":"2026-12-27T04:39:41.79Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201,202,203]}}}	\\x7cef95d3b1edb21ea8b232fe557665260dbfe60a1ada2fd6659c9bdd30c8163c
lab	31	1	2026-12-27T04:39:43.992000000Z	{"at":"2026-12-27T04:39:43.992Z","case":1,"what":{"noted":"recovery-execution","node":"pve2","progress":{"kind":"begun","guest":202,"name":"files","way":"restore from pbs to tank on pve3"}}}	\\x7fbf0ea3610748b7aa07211a1fad30b03dfcb3eeabc810ea4f2fa5c97f3cd754
lab	32	1	2026-12-27T04:39:56.519000000Z	{"at":"2026-12-27T04:39:56.519Z","case":1,"what":{"noted":"off-unproved","node":"pve2"}}	\\x9a15acfa3a6aa101fb83b6ccaf651fbd8092dd045609c556d88967f7b9d15b6e
lab	33	1	2026-12-27T04:39:58.630000000Z	{"at":"2026-12-27T04:39:58.63Z","case":1,"what":{"noted":"off-proved","node":"pve2","witness":"the BMC"}}	\\xae4476452857d141966b04bbfee9530a401cd4ff314b84a18f6ec3a036c9286f
lab	34	1	2026-12-27T04:40:02.963000000Z	{"at":"2026-12-27T04:40:02.963Z","case":1,"what":{"noted":"guest-recovered","guest":203,"name":"crm","node":"pve4","down":"1m"}}	\\xb18015efd05b104d9ce1572894cd9392dd0af9f8c6792b270b89bda89476c9c5
lab	35	1	2026-12-27T04:40:02.963000000Z	{"at":"2026-12-27T04:40:02.963Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201,202]}}}	\\xd9c301233c0eba09216fe1a7a93dd87960091cc7625e5d70476e021ad41c99e8
lab	36	1	2026-12-27T04:40:02.963000000Z	{"at":"2026-12-27T04:40:02.963Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\x0634f98aeb2a00db582a3120a2fcbfc1ac48bc767c7263c96372158d0d9c8677
lab	37	1	2026-12-27T04:40:07.152000000Z	{"at":"2026-12-27T04:40:07.152Z","case":1,"what":{"noted":"guest-recovered","guest":201,"name":"erp","node":"pve3","down":"1m"}}	\\x89988e2d7caa4040596145f05c76fe5091cb49bba651a3c5b45ed482e4d7ac9d
lab	38	1	2026-12-27T04:40:07.152000000Z	{"at":"2026-12-27T04:40:07.152Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[202]}}}	\\x49368295722c98c24a6874316c360e2385c742715dc5ac813571a67173485888
lab	39	1	2026-12-27T04:40:07.152000000Z	{"at":"2026-12-27T04:40:07.152Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\xdc1e0e43856279dab556695b475b7b34fdd560f74e2e2eb2d8266ba9edb40dc2
\.


--
-- Data for Name: leases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leases (cluster, holder, term, until) FROM stdin;
lab	moved in	1	2026-12-27 05:11:27.029718+00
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
lab	journal_head	{"seq":39,"hash":"dc1e0e43856279dab556695b475b7b34fdd560f74e2e2eb2d8266ba9edb40dc2"}
lab	kept_asked_at	2026-12-27T04:39:00.245000000Z
lab	next_case	2
lab	pruned_at	2026-12-27T04:39:00.245000000Z
lab	seal	6e22df10a8608e282577b2a6b08778094ade0829f66974f98a39a4206ef05f76
\.


--
-- Data for Name: notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notices (cluster, id, seq, case_id, at, doc) FROM stdin;
lab	red-cards/2026-12-27T04:39:00.258Z	1	\N	2026-12-27T04:39:00.258000000Z	{"id":"red-cards/2026-12-27T04:39:00.258Z","at":"2026-12-27T04:39:00.258Z","urgency":"page","title":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives","body":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows the recovery status of all guests.\\n- Guest 204: cannot be recovered: no backup or replica is known that survives. Give it shared disks, a replica, or a backup elsewhere with room to restore it.\\n- Guest 204: it has no backup. Back it up to a storage outside its node and its own storage.\\n","node":null,"case":null,"to":["oncall"],"links_to":"recovery"}
lab	red-cards/2026-12-27T04:39:31.637Z	2	\N	2026-12-27T04:39:31.637000000Z	{"id":"red-cards/2026-12-27T04:39:31.637Z","at":"2026-12-27T04:39:31.637Z","urgency":"page","title":"1 new recovery risk; the worst: its last restore test, from pbs, failed: the restore failed: a chunk is missing","body":"1 new recovery risk; the worst: its last restore test, from pbs, failed: the restore failed: a chunk is missing\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows the recovery status of all guests.\\n- Guest 102: its last restore test, from pbs, failed: the restore failed: a chunk is missing. Fix the cause and repeat the restore test: pitlane recovery test 102.\\n","node":null,"case":null,"to":["oncall"],"links_to":"recovery"}
lab	outage/2026-12-27T04:39:31.637Z/pve2/power-switched	3	\N	2026-12-27T04:39:38.660000000Z	{"id":"outage/2026-12-27T04:39:31.637Z/pve2/power-switched","at":"2026-12-27T04:39:38.66Z","urgency":"tell","title":"pve2 is switched off, as its BMC confirms","body":"pve2 is switched off, as its BMC confirms\\n\\nWhat pitlane does: switches it again only on a new order.\\n\\nWhat to do: go on with pitlane recovery pve2\\n","node":"pve2","case":null,"to":["oncall"],"links_to":{"restore-plan":"pve2"}}
lab	outage/2026-12-27T04:39:31.637Z/pve2/approved-879853ebe6c1	4	\N	2026-12-27T04:39:39.639000000Z	{"id":"outage/2026-12-27T04:39:31.637Z/pve2/approved-879853ebe6c1","at":"2026-12-27T04:39:39.639Z","urgency":"tell","title":"pve2: operator approves recovery plan 879853ebe6c1: pitlane brings 3 guests back","body":"pve2: operator approves recovery plan 879853ebe6c1: pitlane brings 3 guests back\\n\\nWhat pitlane does: moves, restores and starts these guests, and pages you if one fails.\\n\\nWhat to do: watch the progress, and see whether other guests need you: pitlane recovery pve2\\n","node":"pve2","case":null,"to":["oncall"],"links_to":{"restore-plan":"pve2"}}
lab	outage/2026-12-27T04:39:31.637Z/pve2/unproved	5	\N	2026-12-27T04:39:56.519000000Z	{"id":"outage/2026-12-27T04:39:31.637Z/pve2/unproved","at":"2026-12-27T04:39:56.519Z","urgency":"page","title":"There is no longer any evidence that the guests do not run on pve2","body":"There is no longer any evidence that the guests do not run on pve2\\n\\nWhat pitlane does: begins no further guest, and withholds the recovery commands. Jobs that have begun go on.\\n\\nWhat to do: make sure that pve2 is off; see pitlane recovery pve2\\n","node":"pve2","case":null,"to":["oncall"],"links_to":{"restore-plan":"pve2"}}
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
lab	restore-test-ledger	restore-test-ledger	\N	0	{"enabled_since":"2026-12-27T04:39:00.258Z","copies":[],"last_copy":990003,"retired_ids":[990002],"recent":[{"started_at":"2026-12-27T04:39:06.027Z","took":"5s"},{"started_at":"2026-12-27T04:39:11.379Z","took":"5s"},{"started_at":"2026-12-27T04:39:16.855Z","took":"3s"},{"started_at":"2026-12-27T04:39:21.223Z","took":"5s"}],"postponed_guests":{},"postponed_nodes":{},"searched_at":null}	\\x132fc9e8fbd1f558249e443b26eefddd8f4ed4d173a3c247959cab75ec57398b
lab	status-days	all	\N	0	{"since":"2026-12-27T04:39:00.249Z","days":{"2026-12-27":"guests-down"}}	\\x37b74afbaa4fa4a593d1c6d955830a28a1d6047bcdc0aa10a6c5360ae8f9e513
lab	patch-state	cluster	\N	0	{"nodes":{"pve1":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve1-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.262Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.285Z","failure":null}},"pve2":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve2-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.264Z","failure":"the node is offline"},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.285Z","failure":null}},"pve3":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve3-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.27Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.285Z","failure":null}},"pve4":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:29:00Z","reboot_due":null,"boot_id":"pve4-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:39:00.275Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"1.9","bmc":"7.1"},"read_at":"2026-12-27T04:39:00.285Z","failure":null}}}}	\\x855053a8271bced7795b31e2bf32b4cfe78e4014516dacefbea970353b601fcb
lab	node-packages	pve2	\N	0	{"node":"pve2","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.264Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.264Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.264Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.264Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.264Z"},"replaced":{},"replaced_kernels":[]}	\\x369ec8d803869282e066756ae2374d08bb5c1890ac7f52149fe67e7a71f473a4
lab	node-packages	pve1	\N	0	{"node":"pve1","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.262Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.262Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.262Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.262Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.262Z"},"replaced":{},"replaced_kernels":[]}	\\xb4d4d4fd4d5041de6b118936e579bf360ccc1982f795527066301b42d21e46fd
lab	node-packages	pve3	\N	0	{"node":"pve3","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.27Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.27Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.27Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.27Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.27Z"},"replaced":{},"replaced_kernels":[]}	\\xb9f6c467532215caeb6d2ce1913180dc97fa4ce236c63e3de09fc3ed51f33b3c
lab	node-packages	pve4	\N	0	{"node":"pve4","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:39:00.275Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:39:00.275Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:39:00.275Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:39:00.275Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:39:00.275Z"},"replaced":{},"replaced_kernels":[]}	\\x87dc2bce59f43466fa024be8dfde231eb921a88469eb65aee8803e578edeca7f
lab	monitor-node	pve1	\N	0	{"node":"pve1","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve1"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve1"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve1"}],[{"class":"disk","name":"S-pve1-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.616Z"}}}],[{"class":"disk","name":"S-pve1-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.62Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26014"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:00.55Z","condition":"in-service"},"outbox":[]}	\\xfc4330e635d6c685089ceab08ce8daf4126a0fc21cee7a4045977a3566fccc1d
lab	card-counts	card-counts	\N	0	{"read_at":"2026-12-27T04:39:31.637Z","cards":{"red":11,"green":1},"readiness":{"over_promised_time":0,"over_promised_loss":0,"last_tests":{"answered":3,"boot-not-seen":1,"failed":1},"never_tested":7,"tests_overdue":0,"oldest_test_at":"2026-12-27T04:39:11.194Z"}}	\\xea5c6fdcaf865ee70ce286eab65957cba6df84f5551c7cf2dddc60b8c4614290
lab	will	203	\N	0	{"guest":203,"name":"crm","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"history":{"setup_read_at":"2026-12-27T04:39:56.519Z"},"paged":{},"red_since":null}	\\x437c90669c6042599a2959af7a8792e54798a6b7315de4f145e3be0109ea0d81
lab	cluster-setup	cluster-setup	\N	0	{"read_at":"2026-12-27T04:39:31.637Z","setups_read_at":"2026-12-27T04:39:00.258Z","nodes":{"pve1":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve2":{"online":false,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216,"inactive":true},"shared":{"shared":true,"free":3848290697216,"inactive":true},"tank":{"shared":false,"free":3848290697216,"inactive":true}}},"pve3":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve4":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}}},"machines":{"pve1":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve2":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve3":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve4":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]}},"ha_rules":{"resources":{},"nodes":[],"guests":[],"broken":{},"auto_rebalance":false,"datacenter":{"scheduler":"basic","counts_managed_only":false,"workers":null,"bwlimit":null}},"stores":{"pbs":{"kind":"pbs","shared":true,"nodes":[],"server":"192.0.2.50","base":"the server 192.0.2.50","backups":{"known":{"value":[],"at":"2026-12-27T04:39:31.795Z"}},"datastore":{"server":"192.0.2.50","port":8007,"name":"main","namespace":null,"fingerprint":null},"content":["backup"],"pool":null,"key":null},"shared":{"kind":"rbd","shared":true,"nodes":[],"server":null,"base":"this cluster's Ceph","backups":"not-asked","content":["images","rootdir"],"pool":null,"key":null,"ceph":{"pools":["rbd"],"monitors":[]}},"tank":{"kind":"zfspool","shared":false,"nodes":[],"server":null,"base":null,"backups":"not-asked","content":["images","rootdir"],"pool":"tank","key":null}},"listed_at":{"pbs":"2026-12-27T04:39:31.795Z"},"jobs":[{"id":"nightly","enabled":true,"storage":"pbs","node":null,"guests":{"all-but":[]}}],"privileges":{"granted":{"/":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/access":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/mapping":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/nodes":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/pool":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/sdn":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/storage":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/vms":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"]}},"votes":{"nodes":{"pve1":1,"pve2":1,"pve3":1,"pve4":1},"qdevice":0,"qdevice_away":false},"addresses":{"pve1":["127.0.0.1"],"pve2":["127.0.0.1"],"pve3":["127.0.0.1"],"pve4":["127.0.0.1"]},"reminded_at":"2026-12-27T04:39:00.258Z","pages":true}	\\xbb04d2f527f072045c04ffdd93e46562573253c7962fe6ddec8d800e0224096d
lab	will	101	\N	0	{"guest":101,"name":"shop","kind":"qemu","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-101-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":101,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/101/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x4669164dc09c1ca776208af218fbdc3ae465c1266c4951eb0a5c29754ae7fe85
lab	will	102	\N	0	{"guest":102,"name":"proxy","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-102-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":102,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/102/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{"trial-failed":null},"red_since":"2026-12-27T04:39:31.637Z"}	\\xbbbe4285830be7111af2615be21d9787e3970d453ddbdb3ca2cca46b34f22ce7
lab	will	103	\N	0	{"guest":103,"name":"wiki","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-103-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":103,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/103/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xf2ef968a0dfb5c06038fb3b8d421ab0e1810b9f4c7f6f41f6aa04dcc7136a2e6
lab	will	104	\N	0	{"guest":104,"name":"tickets","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-104-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":104,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/104/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x6dc42a96684d81cff138a9a058b0a0a19d3a9dcf5f9f74e7cf35b391e25a6eae
lab	will	105	\N	0	{"guest":105,"name":"blog","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"dental","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-105-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":105,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/105/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x2e8a1ddc8736b8cb4dd1a7ec82d82e92830b13931eb440337a5d30ecef39319a
lab	will	106	\N	0	{"guest":106,"name":"forum","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-106-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":106,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/106/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x0c0520fdf8f60cc5b839e5f658871ba089c57b95718142215049f17cc832df17
lab	will	201	\N	0	{"guest":201,"name":"erp","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"history":{"setup_read_at":"2026-12-27T04:39:56.519Z"},"paged":{},"red_since":null}	\\x07baf21189bda00c498f2198fb39c62c92dee0197fc18099f628709980c32210
lab	will	202	\N	0	{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xfc088073862e1a3ae03323f9e70953e9f1bb33f903c43e607a8a2b9076ea7237
lab	will	204	\N	0	{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-27T04:39:00.258Z"}	\\x6f4246641918daaeb37e37622d96e5b41c672448dd6c54fb9606c9b94ace059b
lab	will	301	\N	0	{"guest":301,"name":"dns","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-301-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":301,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/301/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x94967572a2050d78cc88c12e595b93951f397455c5c3be8122b700c0930cf5c9
lab	will	401	\N	0	{"guest":401,"name":"build","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-401-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":401,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/401/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x9d4fd2d19cd95f1c20c7dbfe11c365c18cc8051c3e6d9a9814b47b03fd12e682
lab	monitor-node	pve2	\N	0	{"node":"pve2","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve2"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve2"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve2"}],[{"class":"disk","name":"S-pve2-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.63Z"}}}],[{"class":"disk","name":"S-pve2-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.638Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26015"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:00.55Z","condition":"offline"},"outbox":[]}	\\xcc9cdcf8dd827f82487f066a4b0217d51e781244abdb0b4929f6838e71b211ab
lab	monitor-node	pve3	\N	0	{"node":"pve3","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve3"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve3"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve3"}],[{"class":"disk","name":"S-pve3-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.636Z"}}}],[{"class":"disk","name":"S-pve3-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.645Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26016"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:00.55Z","condition":"in-service"},"outbox":[]}	\\x5ef69da4400c221a2c454453ec54c059e109ddee2a77f7bc42a16d497b9703e9
lab	monitor-node	pve4	\N	0	{"node":"pve4","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve4"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve4"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve4"}],[{"class":"disk","name":"S-pve4-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.62Z"}}}],[{"class":"disk","name":"S-pve4-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:39:00.636Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26017"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:39:00.55Z","condition":"in-service"},"outbox":[]}	\\x820177193435bee86d087f75963773ba3b39aaac052a34e0366abb4a7b36f1d1
lab	monitor-log-times	cluster	\N	0	{"written_at":"2026-12-27T04:39:00.735Z","read_at":{"pve1":"2026-12-27T04:39:00.55Z","pve2":"2026-12-27T04:39:00.55Z","pve3":"2026-12-27T04:39:00.55Z","pve4":"2026-12-27T04:39:00.55Z"}}	\\xf00ce62ea1d3dc94f9d8e83e6a2a1dad8ee054e3bb0db7be1712acc2d9b7a1a0
lab	restore-trial	201/pbs/tank	\N	0	{"guest":201,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:11.194Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/201/2026-12-27T00:00:00Z","boot":"12s","reason":null}}	\\x5219eff7a0b03ba10e171c67dfdfbb86b1f701aba54fdcff422d6f9a3d31f8fc
lab	restore-test-history	2026-12-27T04:39:11Z/201/pbs/tank	\N	0	{"guest":201,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:11.194Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/201/2026-12-27T00:00:00Z","boot":"12s","reason":null}}	\\xdafd98ee6c6aef0dcc2b58acfd78890613641d2aeeab9d971f3de5dd513814bd
lab	restore-trial	301/pbs/tank	\N	0	{"guest":301,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:16.777Z","by":"operator","automatic":{"result":"boot-not-seen","node":"pve4","backup":"pbs:backup/vm/301/2026-12-27T00:00:00Z","boot":null,"reason":"the guest agent did not answer"}}	\\xdf9920d2e4c73e75c7b337b58fde0affcacfad66a4283bf99bdfb20119225843
lab	answer-link	f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2	\N	0	{"sha256":"f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2","customer":"energy","case":null}	\\xe32833f5b9e54e3859cd0d62c5b71ddd79c4006be2e06e505a2bc3d0056da1a8
lab	restore-test-history	2026-12-27T04:39:16Z/301/pbs/tank	\N	0	{"guest":301,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:16.777Z","by":"operator","automatic":{"result":"boot-not-seen","node":"pve4","backup":"pbs:backup/vm/301/2026-12-27T00:00:00Z","boot":null,"reason":"the guest agent did not answer"}}	\\x21d8dcc876b0e0e91fed9e83eac5c0eaeec26febc609f896c27747e8b412c900
lab	restore-trial	102/pbs/tank	\N	0	{"guest":102,"from":"pbs","to":"tank","bytes":8589934592,"took":null,"at":"2026-12-27T04:39:20.35Z","by":"operator","automatic":{"result":"failed","node":"pve3","backup":"pbs:backup/ct/102/2026-12-27T00:00:00Z","boot":null,"reason":"the restore failed: a chunk is missing"}}	\\x32a6a81511370a5ad1f67df5c9a12e932a87973232398902625d33300ba36fea
lab	restore-test-history	2026-12-27T04:39:20Z/102/pbs/tank	\N	0	{"guest":102,"from":"pbs","to":"tank","bytes":8589934592,"took":null,"at":"2026-12-27T04:39:20.35Z","by":"operator","automatic":{"result":"failed","node":"pve3","backup":"pbs:backup/ct/102/2026-12-27T00:00:00Z","boot":null,"reason":"the restore failed: a chunk is missing"}}	\\x04a3068de32e191d64e53037b3d208877c5f7ac5316db712d66c3cb0ce7405f6
lab	restore-trial	101/pbs/tank	\N	0	{"guest":101,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:26.491Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/101/2026-12-27T00:00:00Z","boot":"12s","reason":null}}	\\xf333f6d1eb93c02e86288ca8e54b2482e260dedf99c38cfcfe89485fa84bf705
lab	restore-test-history	2026-12-27T04:39:26Z/101/pbs/tank	\N	0	{"guest":101,"from":"pbs","to":"tank","bytes":8589934592,"took":"38s","at":"2026-12-27T04:39:26.491Z","by":"operator","automatic":{"result":"answered","node":"pve3","backup":"pbs:backup/vm/101/2026-12-27T00:00:00Z","boot":"12s","reason":null}}	\\x38a2546b6b7cd60a70745bff4960781bce32042301c3dbc6f85524dc1298257f
lab	restore-trial	401/pbs/shared	\N	0	{"guest":401,"from":"pbs","to":"shared","bytes":8589934592,"took":"2m30s","at":"2026-12-27T04:39:26.602Z","by":"operator"}	\\x8457b088bfb7aa53554b855d8d95edbfa33ff0e407e0ff5d1e3eaedb94a5b57b
lab	restore-test-history	2026-12-27T04:39:26Z/401/pbs/shared	\N	0	{"guest":401,"from":"pbs","to":"shared","bytes":8589934592,"took":"2m30s","at":"2026-12-27T04:39:26.602Z","by":"operator"}	\\x0498cfd003fe33ef6572880beef5e71c6d959c6ff2f42abd74fdf13c92e86508
lab	outage	2026-12-27T04:39:31.637Z/pve2	\N	0	{"node":"pve2","since":"2026-12-27T04:39:31.637Z","offline_since":"2026-12-27T04:39:31.637Z","storages":[],"declared":[],"unpaged_since":null,"seen_at":"2026-12-27T04:39:31.637Z","announced":true,"case":1,"begun_by":"operator","seen_off_by":null,"proved":true,"lines":[{"will":{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","to":"tank","target":"pve3","takes":"53s","basis":"as measured in its restore test: 38s to restore and 12s to boot","data":{"as-of":"2026-12-27T00:00:00Z"},"without":[],"obstacle":null,"notes":["its settings, tags and notes go back to those of the backup; the job's log shows what differs"]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"1m","started_at":"2026-12-27T04:39:41.79Z","running_since":"2026-12-27T04:39:46.443Z","end":["elsewhere","2026-12-27T04:39:46.443Z"],"execution":{"approved":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","to":"tank","target":"pve3","takes":"53s","basis":"as measured in its restore test: 38s to restore and 12s to boot","data":{"as-of":"2026-12-27T00:00:00Z"},"without":[],"obstacle":null,"notes":["its settings, tags and notes go back to those of the backup; the job's log shows what differs"]},"is_offer_announced":false,"run":null,"has_arrived":true,"was_started":true,"finished_at":"2026-12-27T04:39:46.443Z","failure":null,"parked":null}},{"will":{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-27T04:39:00.258Z"},"way":{"way":"none","why":"no backup or replica is known that survives","target":null,"takes":null,"basis":null,"data":"unknown","without":[],"obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":null,"started_at":null,"running_since":null,"end":["skipped","2026-12-27T04:39:39.18Z"]},{"will":{"guest":203,"name":"crm","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"move","target":"pve4","takes":"15s","basis":null,"data":"whole","without":[],"obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"1m","started_at":"2026-12-27T04:39:41.79Z","running_since":"2026-12-27T04:39:41.79Z","end":["elsewhere","2026-12-27T04:39:41.79Z"],"execution":{"approved":{"way":"move","target":"pve4","takes":"15s","basis":null,"data":"whole","without":[],"obstacle":null,"notes":[]},"is_offer_announced":false,"run":null,"has_arrived":true,"was_started":true,"finished_at":"2026-12-27T04:39:41.79Z","failure":null,"parked":null}},{"will":{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","to":"tank","target":"pve3","takes":"53s","basis":"8.0 GiB of disks at 216 MiB/s as measured","data":{"as-of":"2026-12-27T00:00:00Z"},"without":[],"obstacle":null,"notes":["its settings, tags and notes go back to those of the backup; the job's log shows what differs"]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"2m","started_at":"2026-12-27T04:39:46.443Z","running_since":null,"end":null,"execution":{"approved":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","to":"tank","target":"pve3","takes":"53s","basis":"8.0 GiB of disks at 216 MiB/s as measured","data":{"as-of":"2026-12-27T00:00:00Z"},"without":[],"obstacle":null,"notes":["its settings, tags and notes go back to those of the backup; the job's log shows what differs"]},"is_offer_announced":false,"run":{"purpose":"recover","since":"2026-12-27T04:39:43.992Z","current":{"id":"recover-20261227043931-202-3","node":"pve3","guest":202,"kind":"qemu","copy":null,"steps":[{"step":"assert-node-offline","node":"pve2"},{"step":"assert-disk-unchanged","node":"pve2","key":"scsi0","volume":"tank:vm-202-disk-0"},{"step":"find-backup","storage":"pbs","volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","identifiers":[],"not_before":"2026-11-21T23:01:32Z"},{"step":"park-config","node":"pve2","suffix":"202612270439-0"},{"step":"restore","storage":"tank"},{"step":"assert-node-offline","node":"pve2"},{"step":"eject-images","kept":[]},{"step":"show-changes","outage":"202612270439","parked_on":"pve2"},{"step":"start"}]},"later":[],"earlier_steps":0,"steps_done":4},"has_arrived":false,"was_started":false,"finished_at":null,"failure":null,"parked":{"node":"pve2","suffix":"202612270439-0","replacement_on":null,"not_before":"2026-12-27T04:39:43.992Z","failed_put_backs":0}}}],"posted":[["on-time","2026-12-27T04:56:25.639Z"]],"over_at":null,"returned_at":null,"closed":false,"power_order":{"node":"pve2","to":"off","by":"operator","at":"2026-12-27T04:39:32.1Z","deadline":"2026-12-27T04:41:34.5Z","state":"confirmed","ended_at":"2026-12-27T04:39:38.66Z"},"execution":{"approvals":[{"by":"operator","second":null,"at":"2026-12-27T04:39:39.639Z","hash":"879853ebe6c147f53ff150bdea2141fe4a240fd72c45f24c65f8843d4b67e4d3"}],"first_approval":null,"jobs_issued":3,"silent_since":{},"reported_silent":[]}}	\\xd91d18141e1eade48c358d38570e4ca2a2051ed77491c92254d3406c08c95fd1
lab	status-post	ba20fe7c2336	\N	0	{"id":"ba20fe7c2336","incident":"ba20fe7c2336","at":"2026-12-27T04:39:39.639Z","order":"2026-12-27T04:39:39.639Z","title":null,"progress":"identified","impact":"partial","services":["Virtual servers"],"say":"found","text":"","ends":"2026-12-27T04:56:25.639Z","next":"2026-12-27T04:56:25.639Z","next_by_pitlane":true,"lead":null,"corrects":null}	\\x49279bf901659d1b86c26d32c8736d9c656a63f052dc590b7a2c7c49e8c79ce6
lab	letter	acme/1/00000	1	0	{"customer":"acme","case":1,"number":0,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"outage","update":{"at":"2026-12-27T04:39:39.639Z","change":"stage","stage":"working","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:55:32.639Z","eta":"on-time","harm":"off","emergency":true},"guests":{"201":{"name":"erp","harm":"off","off_for":null,"data":{"as-of":"2026-12-27T00:00:00Z"},"losses":{"disks":[],"settings_reverted":true}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@acme.example"},"first_at":"2026-12-27T04:39:39.753Z","last_at":"2026-12-27T04:39:39.753Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x3ebd6556660cd7b3ca505d5be0d7f9c416d30d398ae0570ed4592593279f437f
lab	letter	bakery/1/00000	1	0	{"customer":"bakery","case":1,"number":0,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"outage","update":{"at":"2026-12-27T04:39:39.639Z","change":"stage","stage":"working","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:56:25.639Z","eta":"on-time","harm":"off","emergency":true},"guests":{"202":{"name":"files","harm":"off","off_for":null,"data":{"as-of":"2026-12-27T00:00:00Z"},"losses":{"disks":[],"settings_reverted":true}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"post@bakery.example"},"first_at":"2026-12-27T04:39:39.829Z","last_at":"2026-12-27T04:39:39.829Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x92968c036004ef0e5381149af5c17c7efea0d64507ad6d83d4e2258d41718a0e
lab	letter	cafe/1/00000	1	0	{"customer":"cafe","case":1,"number":0,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"outage","update":{"at":"2026-12-27T04:39:39.639Z","change":"stage","stage":"working","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:54:54.639Z","eta":"on-time","harm":"off","emergency":true},"guests":{"203":{"name":"crm","harm":"off","off_for":null,"data":"whole"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-27T04:39:39.921Z","last_at":"2026-12-27T04:39:39.921Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x40c5af8fd7c84487725ec00b39b29389450f282b9d27da311a5f77f8f8000514
lab	letter	energy/1/00000	1	0	{"customer":"energy","case":1,"number":0,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"recovered","update":{"at":"2026-12-27T04:39:39.639Z","change":"stage","stage":"done","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:39:39.18Z","eta":"on-time","harm":"off","emergency":true},"guests":{"204":{"name":"scratch","harm":"off","off_for":null,"data":"unknown"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@energy.example"},"first_at":"2026-12-27T04:39:39.974Z","last_at":"2026-12-27T04:39:39.974Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x6dc788db0e4e2a85aac4423f77b05cce871e416f34e63023d3b0133b526fe2b8
lab	answer-link	7ffad687c51a1037ee9c7f8e55224599750974b7abc4d7010c71aeaaa5224370	1	0	{"sha256":"7ffad687c51a1037ee9c7f8e55224599750974b7abc4d7010c71aeaaa5224370","customer":"acme","case":1}	\\x490003a0174d9574c22f62b9bfc75d5ca8267117d8e9246a5afbb9eece4e3b7e
lab	answer-link	9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b	\N	0	{"sha256":"9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b","customer":"acme","case":null}	\\xe8cbf1f7088ec9dce1013107dbf98928d396db55a289191d6cf6ef7f992d2bf2
lab	answer-link	a16f80ee6b5e7fcf69ca54dba2b7a2bfe2a5a173c2865addaf5a20bf126b4bc4	1	0	{"sha256":"a16f80ee6b5e7fcf69ca54dba2b7a2bfe2a5a173c2865addaf5a20bf126b4bc4","customer":"bakery","case":1}	\\xf3d5f2820e50487f87a7de422973090eef7156edcec74fd59fd06b48eeb54caa
lab	answer-link	97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc	\N	0	{"sha256":"97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc","customer":"bakery","case":null}	\\xd44840398d1f20ce7b8499b4bbb28bc41f42addc6a9064f4ef7837932979555d
lab	answer-link	6a338bbeb21f7e0f3f645a21a1922864c29ecbacacf19d29309e92a74dfb73aa	1	0	{"sha256":"6a338bbeb21f7e0f3f645a21a1922864c29ecbacacf19d29309e92a74dfb73aa","customer":"cafe","case":1}	\\x855820e08aa6b6aaf46fb619c4596028de0a1eadf699eb184039712ce1772d55
lab	answer-link	ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99	\N	0	{"sha256":"ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99","customer":"cafe","case":null}	\\xf2e8b7352de6bfa6224c9cef15321ff2b8c0f7d724cba32471902c7dd868f4c7
lab	answer-link	d790cbed9c8eea5b33dbf1b7757f87dc35c0b9c0f8211fc402ccaaa0ca840526	1	0	{"sha256":"d790cbed9c8eea5b33dbf1b7757f87dc35c0b9c0f8211fc402ccaaa0ca840526","customer":"energy","case":1}	\\x1b972885b15321fd2ab9e335e9798c40d0c7b1573c5d247190999e53987b8356
lab	letter	cafe/1/00001	1	0	{"customer":"cafe","case":1,"number":1,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"recovered","update":{"at":"2026-12-27T04:40:02.963Z","change":"stage","stage":"done","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:39:41.79Z","eta":"on-time","harm":"off","emergency":true},"guests":{"203":{"name":"crm","harm":"nothing","off_for":null,"data":"whole"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-27T04:40:03.056Z","last_at":"2026-12-27T04:40:03.056Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xa0fc0eff97d17127cb2ef782d446142a5ccc5148aae72bda86a0ae3b97dd697c
lab	letter	acme/1/00001	1	0	{"customer":"acme","case":1,"number":1,"question":0,"first_at":"2026-12-27T04:39:39.639Z","occasion":"recovered","update":{"at":"2026-12-27T04:40:07.152Z","change":"stage","stage":"done","begins":"2026-12-27T04:39:31.637Z","ends":"2026-12-27T04:39:46.443Z","eta":"on-time","harm":"off","emergency":true},"guests":{"201":{"name":"erp","harm":"nothing","off_for":null,"data":{"as-of":"2026-12-27T00:00:00Z"},"losses":{"disks":[],"settings_reverted":true}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@acme.example"},"first_at":"2026-12-27T04:40:07.22Z","last_at":"2026-12-27T04:40:07.22Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x13e2cd7eaccd7aa1dc1fbbb380599b10ae025befae1a9828f2924cac42801c75
\.


--
-- Data for Name: requests; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.requests (cluster, id, at, doc, reply, replied_at, seal) FROM stdin;
lab	ff52e43a6e10188a0fd8fa7bf4755154	2026-12-27T04:39:06.014000000Z	{"id":"ff52e43a6e10188a0fd8fa7bf4755154","by":"operator","at":"2026-12-27T04:39:06.014Z","ask":{"ask":"recovery","recovery":"test","guest":201}}	{"reply":"accepted","case":null}	2026-12-27T04:39:06.027000000Z	\N
lab	b109fa26d61d192d549877fcc848b82f	2026-12-27T04:39:11.368000000Z	{"id":"b109fa26d61d192d549877fcc848b82f","by":"operator","at":"2026-12-27T04:39:11.368Z","ask":{"ask":"recovery","recovery":"test","guest":301}}	{"reply":"accepted","case":null}	2026-12-27T04:39:11.379000000Z	\N
lab	6f80465abd4c4b56c8a6f0746e6f7ef3	2026-12-27T04:39:16.843000000Z	{"id":"6f80465abd4c4b56c8a6f0746e6f7ef3","by":"operator","at":"2026-12-27T04:39:16.843Z","ask":{"ask":"recovery","recovery":"test","guest":102}}	{"reply":"accepted","case":null}	2026-12-27T04:39:16.855000000Z	\N
lab	faaf97f686b4de933158bf71fd23b6e6	2026-12-27T04:39:21.216000000Z	{"id":"faaf97f686b4de933158bf71fd23b6e6","by":"operator","at":"2026-12-27T04:39:21.216Z","ask":{"ask":"recovery","recovery":"test","guest":101}}	{"reply":"accepted","case":null}	2026-12-27T04:39:21.223000000Z	\N
lab	9f1f56ab4af0e30f0ed6e6f603b775d4	2026-12-27T04:39:26.588000000Z	{"id":"9f1f56ab4af0e30f0ed6e6f603b775d4","by":"operator","at":"2026-12-27T04:39:26.588Z","ask":{"ask":"recovery","recovery":"tried","guest":401,"from":"pbs","to":"shared","took":"2m30s"}}	{"reply":"accepted","case":null}	2026-12-27T04:39:26.602000000Z	\N
lab	654dabb823341fe418a04e64d1d71b42	2026-12-27T04:39:32.100000000Z	{"id":"654dabb823341fe418a04e64d1d71b42","by":"operator","at":"2026-12-27T04:39:32.1Z","ask":{"ask":"recovery","recovery":"power-off","node":"pve2","even_if_online":false,"stop_guests":[]}}	{"reply":"accepted","case":null}	2026-12-27T04:39:32.382000000Z	\N
lab	b979219a35d310a6dfa5ba95d97df1b4	2026-12-27T04:39:39.109000000Z	{"id":"b979219a35d310a6dfa5ba95d97df1b4","by":"operator","at":"2026-12-27T04:39:39.109Z","ask":{"ask":"recovery","recovery":"skip","guest":204,"reason":"a scratch machine, nobody needs it"}}	{"reply":"accepted","case":null}	2026-12-27T04:39:39.180000000Z	\N
lab	e2ca1b2b4d868891fae485c851c98f4b	2026-12-27T04:39:39.562000000Z	{"id":"e2ca1b2b4d868891fae485c851c98f4b","by":"operator","at":"2026-12-27T04:39:39.562Z","ask":{"ask":"recovery","recovery":"approve","node":"pve2","plan":"879853ebe6c1"}}	{"reply":"accepted","case":1}	2026-12-27T04:39:39.639000000Z	\N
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
lab	case-1/work-order	1	1	2026-12-27T04:39:39.648000000Z	{"outcome":"done","ticket":"WO-1"}	\\x2c0b51dbd784bcdee3fb7071b2d2ca10a2ba957c664e0f2002d2e8e61a88deae
\.


--
-- Data for Name: work_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work_orders (cluster, number, key, case_id, at, status, closed_at, doc) FROM stdin;
lab	1	case-1/work-order	1	2026-12-27T04:39:39.647000000Z	open	\N	{"node":"pve2","title":"pve2 is offline","body":"Your job sheet, with what is safe now: http://127.0.0.1:26012/job/1-fe9de776cfe6c4f512c91b4b7ca7dee5\\n\\nasked for by operator: pve2 is offline\\n\\npve2 failed with guests on it; they are being recovered. Before you switch it off, ask: pitlane show 1\\nWhen you are done: pitlane done 1\\n\\nIf pitlane is unavailable, these commands undo its changes:\\n# close the work order in its ticket system","checklist":["compare the serial number on the sheet with the one on the machine","do the work and write down what was changed"]}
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


